namespace RpcNet;

/// <summary>What a client knows about a server that a call has lost, or has left.</summary>
/// <param name="Process">The number of the server's process; 0 if it isn't known.</param>
/// <param name="IsOrderly">Whether the server has said that it stops.</param>
/// <param name="HasAnswered">Tells later whether the server was only silent. Any thread may ask.</param>
internal sealed record ServerLoss(long Process, bool IsOrderly, Func<bool> HasAnswered);
