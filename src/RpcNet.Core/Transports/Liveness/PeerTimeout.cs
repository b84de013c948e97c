namespace RpcNet.Transports.Liveness;

/// <summary>Cancels a token source if the peer takes too long. It counts in steps, so that a pause of either process doesn't use the time up.</summary>
internal sealed class PeerTimeout : IDisposable
{
    private const int Steps = 5;

    private readonly CancellationTokenSource _source;
    private readonly PauseAllowance _pauses;
    private readonly TimeSpan _step;
    private readonly ITimer _timer;
    private int _steps;

    public PeerTimeout(PauseAllowance pauses, TimeSpan timeout, TimeProvider time, CancellationTokenSource source)
    {
        (_source, _pauses, _step) = (source, pauses, timeout / Steps);
        _timer = time.CreateTimer(static self => ((PeerTimeout)self!).OnStep(), this, _step, _step);
    }

    public void Dispose() => _timer.Dispose();

    private void OnStep()
    {
        if (!_pauses.Excuses(_step) && Interlocked.Increment(ref _steps) == Steps)
        {
            try
            {
                _source.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The wait has ended just now.
            }
        }
    }
}
