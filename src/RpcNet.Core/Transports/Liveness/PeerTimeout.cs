namespace RpcNet.Transports.Liveness;

/// <summary>Cancels a token source if the peer takes too long. It counts in steps, so that a pause of either process doesn't use the time up.</summary>
internal sealed class PeerTimeout : IDisposable
{
    private const int Steps = 5;

    private readonly CancellationTokenSource _source;
    private readonly PeerWatch? _watch;
    private readonly TimeSpan _step;
    private readonly ITimer _timer;
    private PauseAllowance? _pauses;
    private int _steps;

    public PeerTimeout(ITransportConnection connection, TimeSpan timeout, TimeProvider time, CancellationTokenSource source)
    {
        (_source, _watch, _step) = (source, PeerWatch.Of(connection), timeout / Steps);
        _timer = time.CreateTimer(static self => ((PeerTimeout)self!).OnStep(), this, _step, _step);
    }

    public void Dispose() => _timer.Dispose();

    private void OnStep()
    {
        if (!(_pauses ??= new(_watch)).Excuses(_step) && Interlocked.Increment(ref _steps) == Steps)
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
