namespace RpcNet.Client.Internal;

/// <summary>Keeps a subchannel open while calls use it. All of them share this object; each disposes it once.</summary>
/// <param name="subchannel">The subchannel.</param>
/// <param name="isCounted">False if it stays open as long as its channel, so that calls needn't be counted.</param>
internal sealed class SubchannelLease(ISubchannel subchannel, bool isCounted = true) : IDisposable
{
    private const int Closed = 1 << 30;

    private readonly TaskCompletionSource _unused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The number of users, plus <see cref="Closed"/> once no others may come.</summary>
    private int _state;
    private int _idlePeriods;

    public ISubchannel Subchannel => subchannel;

    /// <summary>Creates a client of one of RpcNet's own services at this server.</summary>
    public TService CreateClient<TService>()
        where TService : class =>
        RpcContracts.Get<TService>().CreateClient(new SubchannelInvoker(subchannel));

    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _state) < Closed)
        {
            return true;
        }

        Dispose();
        return false;
    }

    public void Dispose()
    {
        if (!isCounted)
        {
            return;
        }

        _idlePeriods = 0;
        if (Interlocked.Decrement(ref _state) == Closed)
        {
            _unused.TrySetResult();
        }
    }

    /// <summary>Stops accepting users. The task completes when the last one has left.</summary>
    public Task CloseAsync() => (Interlocked.Or(ref _state, Closed) & ~Closed) == 0 ? Task.CompletedTask : _unused.Task;

    /// <summary>Counts a period, and stops accepting users if there has been none for more than <paramref name="periods"/>.</summary>
    public bool TryCloseIdle(int periods) => ++_idlePeriods > periods && Interlocked.CompareExchange(ref _state, Closed, 0) == 0;
}
