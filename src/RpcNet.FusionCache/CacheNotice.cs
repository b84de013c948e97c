using Nerdbank.MessagePack;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace RpcNet.Caching;

/// <summary>A <see cref="BackplaneMessage"/> on the wire, with the channel of the cache that it's for.</summary>
internal sealed record CacheNotice(
    [property: Key(0)] string Channel,
    [property: Key(1)] string Source,
    [property: Key(2)] BackplaneMessageAction Action,
    [property: Key(3)] string Key,
    [property: Key(4)] long Timestamp);
