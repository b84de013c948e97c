using RpcNet.Threading;

namespace RpcNet.Transports;

/// <summary>
/// A connection's next send, as a work item of the I/O thread or the pool. Work that was queued earlier runs first, so
/// what it writes shares the packets. That work may block, so a timer sends if the item doesn't. Thread-safe.
/// </summary>
internal sealed class SendTurn : IThreadPoolWorkItem
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMilliseconds(5);

    private readonly Action _send;
    private readonly Action _sendLate;
    private readonly LivenessTimer _timer;
    private bool _isQueued;
    private bool _isTimerSet;

    /// <param name="send">Runs as the work item.</param>
    /// <param name="sendLate">Runs instead, as the callback of a <see cref="LivenessTimer"/>.</param>
    public SendTurn(Action send, Action sendLate, TimeProvider time)
    {
        (_send, _sendLate) = (send, sendLate);
        _timer = new LivenessTimer(time, OnTimer);
    }

    public void Request()
    {
        if (Interlocked.Exchange(ref _isQueued, true))
        {
            return;
        }

        // One setting of the timer serves all turns until it fires.
        if (!Interlocked.Exchange(ref _isTimerSet, true))
        {
            _timer.Set(s_longestWait);
        }

        if (!InlineDispatcher.TryAddSend(this))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    public void Execute()
    {
        if (Interlocked.Exchange(ref _isQueued, false))
        {
            _send();
        }
    }

    private void OnTimer()
    {
        Interlocked.Exchange(ref _isTimerSet, false);
        if (Interlocked.Exchange(ref _isQueued, false))
        {
            _sendLate();
        }
    }
}
