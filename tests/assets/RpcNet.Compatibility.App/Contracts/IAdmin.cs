using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Compatibility.App.Contracts;

/// <summary>The admin service as it is on the wire.</summary>
[RpcService("rpcnet.Admin")]
public interface IAdmin
{
    IAsyncEnumerable<Update> WatchAsync(WatchRequest request, CancellationToken cancellationToken = default);
}

[GenerateShape]
public sealed partial record WatchRequest([property: Key(0)] bool Follow = false);

[GenerateShape]
public sealed partial record Update(
    [property: Key(0)] DateTimeOffset Time,
    [property: Key(1)] string Observer,
    [property: Key(2)] bool HasQuorum,
    [property: Key(3)] List<Member> Members,
    [property: Key(4)] List<string> Removed,
    [property: Key(5)] List<MemberEvent> Events,
    [property: Key(6)] Traffic Traffic);

public sealed record Member(
    [property: Key(0)] string Id,
    [property: Key(1)] string Name,
    [property: Key(2)] ulong Generation,
    [property: Key(3)] string Address,
    [property: Key(4)] int State,
    [property: Key(5)] DateTimeOffset Since,
    [property: Key(6)] bool IsDraining,
    [property: Key(7)] string Ejected,
    [property: Key(8)] double Phi,
    [property: Key(9)] int InFlight,
    [property: Key(10)] TimeSpan RoundTrip,
    [property: Key(11)] Dictionary<string, string> Tags,
    [property: Key(12)] string Version,
    [property: Key(13)] string RpcNetVersion,
    [property: Key(14)] string Problem,
    [property: Key(15)] DateTimeOffset EjectedUntil);

public sealed record MemberEvent(
    [property: Key(0)] DateTimeOffset Time,
    [property: Key(1)] int Kind,
    [property: Key(2)] string Member,
    [property: Key(3)] string Observer,
    [property: Key(4)] string Text);

public sealed record Traffic(
    [property: Key(0)] List<MethodTraffic> Methods,
    [property: Key(1)] List<CallSample> Samples);

public sealed record MethodTraffic(
    [property: Key(0)] string Member,
    [property: Key(1)] string Method,
    [property: Key(2)] TimeSpan Interval,
    [property: Key(3)] Dictionary<int, long> Calls,
    [property: Key(4)] Dictionary<int, long> Durations);

public sealed record CallSample(
    [property: Key(0)] DateTimeOffset Time,
    [property: Key(1)] string Member,
    [property: Key(2)] string Method,
    [property: Key(3)] int Status,
    [property: Key(4)] TimeSpan Duration,
    [property: Key(5)] string Caller);
