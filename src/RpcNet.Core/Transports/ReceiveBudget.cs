using RpcNet.Memory;

namespace RpcNet.Transports;

/// <summary>
/// Limits the unread data of a connection's streams. Each stream has an allowance: the number of bytes that it may hold or
/// still receive before the application reads them. It is at least <see cref="Share"/>, so that unread streams never block another one. What
/// exceeds the share is borrowed from the connection's window, as far as the memory budget permits. The caller synchronizes.
/// </summary>
internal sealed class ReceiveBudget(TransportConnectionOptions options, MemoryAccount connection)
{
    private readonly int _streamWindow = options.StreamReceiveWindow;
    private long _free = options.ConnectionReceiveWindow;
    private long _counted;
    private bool _isClosed;

    /// <summary>The initial and smallest allowance of a stream.</summary>
    public int Share { get; } = options.GuaranteedStreamWindow;

    /// <summary>The application has read data: restores the stream's allowance, as far as the connection's window permits.</summary>
    /// <param name="allowance">The stream's allowance.</param>
    /// <param name="read">The number of bytes read.</param>
    /// <param name="window">The window that the stream could use. Beyond the configured one, streams get no more than half of what's free.</param>
    /// <param name="counts">False for a stream that RpcNet reads itself, whose window stays empty.</param>
    /// <returns>The number of bytes by which to extend the peer's limit.</returns>
    public int Renew(ref int allowance, int read, int window = 0, bool counts = true)
    {
        var left = allowance - read;
        var room = _free + Borrowed(allowance);
        var wanted = Math.Min(Math.Max(_streamWindow, Math.Min(window, room / 2)), Share + room);
        if (counts)
        {
            wanted = Math.Min(wanted, FindAffordable(allowance, read));
        }

        var renewed = Math.Max(left, (int)wanted);
        Change(ref allowance, renewed, counts);
        return renewed - left;
    }

    /// <summary>Returns what the stream doesn't need of its allowance, because it has ended or is about to.</summary>
    public void Return(ref int allowance, int needed, bool counts = true)
    {
        if (needed < allowance)
        {
            Change(ref allowance, needed, counts);
        }
    }

    /// <summary>The connection has ended, so its windows no longer count against the memory budget.</summary>
    public void Close()
    {
        options.Memory.AddWindows(-_counted);
        _counted = 0;
        _isClosed = true;
    }

    /// <summary>Returns the largest allowance that the memory budget permits. An allowance can't be taken back.</summary>
    private long FindAffordable(int allowance, int read)
    {
        var budget = options.Memory;
        if (budget.IsFull() && !connection.IsLight)
        {
            return Share;
        }

        // Idle streams can use up what is given on trust. A stream that is being read still doubles in each round trip.
        var onTrust = (budget.Limit / 4) - budget.Windows;
        return Math.Max(Share, (long)allowance + Math.Max(read, onTrust / 2));
    }

    private void Change(ref int allowance, int changed, bool counts)
    {
        var borrowed = Borrowed(changed) - Borrowed(allowance);
        allowance = changed;
        _free -= borrowed;
        if (borrowed != 0 && counts && !_isClosed)
        {
            _counted += borrowed;
            options.Memory.AddWindows(borrowed);
        }
    }

    private int Borrowed(int allowance) => Math.Max(0, allowance - Share);
}
