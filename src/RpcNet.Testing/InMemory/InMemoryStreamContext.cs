using RpcNet.Transports;

namespace RpcNet.Testing.InMemory;

/// <summary>
/// What all streams at one end of a connection share. It's immutable, and the lock guards the queue and the window.
/// </summary>
internal sealed record InMemoryStreamContext(
    Lock Gate,
    InMemoryNetwork Network,
    TransportConnectionOptions Options,
    MessageQueue Out,
    ConnectionWindow Window,
    int PeerStreamWindow);
