namespace RpcNet.Client.Internal;

/// <summary>
/// The time since a target that worked has had no server. In a deployment, the old server's stop often reaches a client before the news of
/// its replacement, which comes by gossip or DNS. Calls wait out that gap. In a longer outage they fail immediately.
/// </summary>
internal sealed class Outage(TimeProvider time)
{
    private const long NeverWorked = long.MinValue;
    private const long Works = long.MaxValue;

    public static readonly TimeSpan Gap = TimeSpan.FromSeconds(2);

    private long _since = NeverWorked;
    private int _number;

    /// <summary>Whether a server has ever answered a call.</summary>
    public bool HasWorked => Volatile.Read(ref _since) != NeverWorked;

    /// <summary>Returns the number of the outage that a call without a server is in, or null unless it's recent.</summary>
    /// <param name="emptySince">The timestamp at which the resolver reported the last server gone; null if it still lists one.</param>
    public int? FindRecent(long? emptySince)
    {
        var since = Volatile.Read(ref _since) is not Works and var noted ? noted : emptySince ?? time.GetTimestamp();
        return since != NeverWorked && time.GetElapsedTime(since) < Gap ? Volatile.Read(ref _number) : null;
    }

    /// <summary>Notes that a call found no server.</summary>
    public void Begin(long? emptySince) => Interlocked.CompareExchange(ref _since, emptySince ?? time.GetTimestamp(), Works);

    /// <summary>Notes that a server has answered a call. One that began before the outage says nothing about it.</summary>
    public void OnAnswer(long startedAt)
    {
        if (Volatile.Read(ref _since) <= startedAt)
        {
            Interlocked.Increment(ref _number);
            Volatile.Write(ref _since, Works);
        }
    }
}
