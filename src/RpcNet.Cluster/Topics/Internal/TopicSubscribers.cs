namespace RpcNet.Cluster.Topics;

/// <summary>Hands what one <see cref="TopicSubscription"/> brings to all subscribers of the topic in this member.</summary>
/// <remarks>All members may be called concurrently. Subscribers share the bytes of a message, and each reads its own object.</remarks>
/// <param name="time">The node's clock.</param>
/// <param name="logGap">Gets the member and the reason of each gap.</param>
internal sealed class TopicSubscribers(TimeProvider time, Action<string, string> logGap)
{
    /// <summary>Each subscriber's inbox, and the timestamp at which it joined.</summary>
    private readonly Dictionary<TopicInbox, long> _inboxes = [];
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _lock = new();

    /// <summary>Cancelled when the last subscriber has left, or the subscription has ended. Nobody can join after that.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <returns>False if the subscriber needs a new subscription, because this one is closed.</returns>
    public bool TryJoin(TopicInbox inbox)
    {
        lock (_lock)
        {
            if (_closed.IsCancellationRequested)
            {
                return false;
            }

            _inboxes.Add(inbox, time.GetTimestamp());
            return true;
        }
    }

    /// <summary>Ends an inbox after what it holds. It may be called more than once.</summary>
    public void Leave(TopicInbox inbox)
    {
        lock (_lock)
        {
            if (_inboxes.Remove(inbox) && _inboxes.Count == 0)
            {
                Close();
            }
        }

        inbox.Complete();
    }

    /// <summary>Gives a message to the subscribers that had joined when it was published.</summary>
    /// <param name="sender">The member that published it.</param>
    /// <param name="payload">The message.</param>
    /// <param name="age">The least time that has passed since it was published.</param>
    public void Add(NodeId sender, ReadOnlyMemory<byte> payload, TimeSpan age)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            foreach (var (inbox, joined) in _inboxes)
            {
                if (time.GetElapsedTime(joined, now) >= age)
                {
                    inbox.Add(sender, payload);
                }
            }
        }
    }

    public void AddGap(string member, string reason)
    {
        logGap(member, reason);
        lock (_lock)
        {
            foreach (var inbox in _inboxes.Keys)
            {
                inbox.AddGap();
            }
        }
    }

    /// <summary>Ends all inboxes after what they hold.</summary>
    public void Complete()
    {
        lock (_lock)
        {
            Close();
            foreach (var inbox in _inboxes.Keys)
            {
                inbox.Complete();
            }
        }
    }

    /// <summary>The token's callbacks run on the thread pool, so not under the lock. They only cancel the subscription's waits.</summary>
    private void Close() => _ = _closed.CancelAsync();
}
