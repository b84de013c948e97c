namespace RpcNet.Resolvers;

/// <summary>When a resolver that polls looks again: every 30 s, and sooner when a server can't be reached.</summary>
/// <remarks>
/// The system's resolver doesn't report how long a record is valid, so the interval is fixed. Most systems cache records, which makes early
/// lookups cheap.
/// </remarks>
internal sealed class LookupSchedule(TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>The interval while some names don't resolve.</summary>
    private static readonly TimeSpan IncompleteInterval = TimeSpan.FromSeconds(5);

    /// <summary>The shortest time between two lookups, even if many calls fail.</summary>
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromSeconds(1);

    private volatile TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Asks for a lookup soon. May be called from any thread.</summary>
    public void Request() => _requested.TrySetResult();

    /// <summary>Waits until the next lookup is due. Doesn't throw when it's cancelled.</summary>
    public async Task WaitAsync(bool isIncomplete, CancellationToken cancellationToken)
    {
        await Task.Delay(ShortestInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _requested.Task.WaitAsync(isIncomplete ? IncompleteInterval : Interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
