using RpcNet.Memory;

namespace RpcNet.Transports.Tcp;

/// <summary>What all streams of a connection share. It's immutable.</summary>
/// <param name="Gate">The connection's lock. It guards the sender and the budget too.</param>
/// <param name="Sender">Sends the streams' frames.</param>
/// <param name="Budget">Limits the streams' unread data.</param>
/// <param name="Memory">Counts the streams' buffers.</param>
/// <param name="PeerWindow">The bytes that a new stream can send before it gets credit.</param>
/// <param name="DefaultErrorCode">The code for a stream that is disposed, or whose write is cancelled.</param>
internal sealed record StreamContext(
    Lock Gate, FrameSender Sender, ReceiveBudget Budget, MemoryAccount Memory, long PeerWindow, long DefaultErrorCode);
