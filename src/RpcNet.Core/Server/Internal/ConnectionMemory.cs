using RpcNet.Framing;
using RpcNet.Memory;

namespace RpcNet.Server.Internal;

/// <summary>
/// Owns a connection's share of the memory budget, and refuses the requests that don't fit before they reach the dispatcher.
/// </summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class ConnectionMemory(MemoryBudget budget, MemoryGate gate, ConnectionArrivals arrivals)
{
    /// <summary>A smaller request fits into the stream's first window, so refusing it unread would save nothing.</summary>
    private const int LargeRequestBytes = 64 << 10;

    /// <summary>It's never closed, because handlers can outlive the connection. Each call closes its own part.</summary>
    public MemoryAccount Account { get; } = new(budget);

    /// <summary>The connection's messages that are still arriving.</summary>
    public ConnectionArrivals Arrivals => arrivals;

    /// <inheritdoc cref="MemoryGate.FindRefusal"/>
    public RpcFaultException? FindRefusal(CallMemory call) => gate.FindRefusal(call);

    /// <summary>Returns the fault that tells a client to send its call later.</summary>
    public RpcFaultException Refuse() => gate.Refuse(budget);

    /// <summary>Waits until the request whose header has arrived may be read.</summary>
    /// <exception cref="RpcFaultException">The request is large, and there's no room for it.</exception>
    public async ValueTask WaitForRequestAsync(FrameReader reader, CallMemory call, CancellationToken cancellationToken)
    {
        await EnterBudgetAsync(reader, call, mayWait: true, cancellationToken).ConfigureAwait(false);
        await reader.WaitForRequestTurnAsync(cancellationToken).ConfigureAwait(false);

        // The budget can fill while the request waits for its turn.
        await EnterBudgetAsync(reader, call, mayWait: false, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask EnterBudgetAsync(FrameReader reader, CallMemory call, bool mayWait, CancellationToken cancellationToken)
    {
        if (reader.FrameBytes <= LargeRequestBytes)
        {
            return;
        }

        var hasSentInput = (reader.NextHeader.Flags & (FrameFlags.EndOfInput | FrameFlags.AwaitsAcceptance)) == 0;
        var refusal = hasSentInput && mayWait
            ? await gate.WaitForRoomAsync(call, reader.FrameBytes, cancellationToken).ConfigureAwait(false)
            : gate.FindRefusal(call, reader.FrameBytes);
        if (refusal is not null)
        {
            throw refusal;
        }
    }
}
