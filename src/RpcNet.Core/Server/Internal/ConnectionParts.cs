using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>What the calls of one connection use. It exists from the client's SETTINGS on, and it's immutable.</summary>
/// <remarks>A call holds this one object, because a field for each part would make every call larger.</remarks>
/// <param name="Queue">Runs the calls.</param>
/// <param name="Clock">Null unless <see cref="StallMonitor.IsEnabled"/>.</param>
internal sealed record ConnectionParts(
    Dispatcher Dispatcher,
    MethodFinder Methods,
    ConnectionCaller Caller,
    NegotiatedSettings Settings,
    ConnectionCalls Calls,
    ConnectionMemory Memory,
    ResponseStreams ResponseStreams,
    DispatchQueue Queue,
    ClientClock? Clock);
