namespace RpcNet.Client.Internal;

/// <summary>The calls of a connection that have a stream of their own, or wait for one.</summary>
internal sealed class OpenStreams
{
    private readonly Lock _gate = new();
    private readonly HashSet<StreamAttempt> _open = [];
    private CancellationTokenSource _interrupted = new();

    /// <summary>Cancelled when the calls that wait for a stream should look for another connection.</summary>
    public CancellationToken Interrupted => Volatile.Read(ref _interrupted).Token;

    public void Interrupt() => _ = Interlocked.Exchange(ref _interrupted, new CancellationTokenSource()).CancelAsync();

    public void Add(StreamAttempt call)
    {
        lock (_gate)
        {
            _open.Add(call);
        }
    }

    public void Remove(StreamAttempt call)
    {
        lock (_gate)
        {
            _open.Remove(call);
        }
    }

    /// <summary>Ends the calls that a filter chooses, with Unavailable.</summary>
    public void Recall(Func<ICallOwner, bool> filter, string message)
    {
        StreamAttempt[] calls;
        lock (_gate)
        {
            calls = [.. _open];
        }

        foreach (var call in calls.Where(c => filter(c.Owner)))
        {
            call.Recall(message);
        }
    }
}
