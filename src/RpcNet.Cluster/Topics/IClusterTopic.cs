namespace RpcNet.Cluster;

/// <summary>Sends messages of one type to all members of the cluster that subscribe to it. It isn't a durable queue.</summary>
/// <remarks>Add it with <c>AddClusterTopic&lt;T&gt;()</c>. All members may be called concurrently. See docs/run-a-cluster/topics.md.</remarks>
/// <typeparam name="T">The message. Any type that a contract can have.</typeparam>
public interface IClusterTopic<T>
    where T : notnull
{
    /// <summary>Sends a message to all subscribers, including those of this member. It doesn't wait for any of them.</summary>
    /// <remarks>
    /// The member keeps the messages of at least the last minute, up to 16 MiB, and sends them again after a partition. A stopping
    /// member waits up to 2 s until its subscribers have all messages. A member that has published stays for at least 3 s after it
    /// joined, so that subscribers can connect. If the member hasn't joined its cluster yet, this method waits until it has.
    /// </remarks>
    /// <exception cref="ArgumentException">The message is null, or takes more than 1 MiB.</exception>
    /// <exception cref="RpcSerializationException">The message can't be serialized.</exception>
    /// <exception cref="ObjectDisposedException">The member has left the cluster.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled. If that happened during the wait, the message can still arrive.</exception>
    /// <exception cref="TimeoutException">No seed has answered for 30 s. The message can still arrive if the member joins later.</exception>
    ValueTask PublishAsync(T message, CancellationToken cancellationToken = default);

    /// <summary>
    /// Yields what is published from the start of the enumeration on, in each sender's order and at most once. Where messages may have been lost,
    /// it yields a <see cref="TopicItem{T}.IsGap">gap</see>. The sequence ends when the member has left the cluster.
    /// Without a cancellation token, it also ends when a hosted service holds up the host's stop.
    /// </summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    IAsyncEnumerable<TopicItem<T>> SubscribeAsync(CancellationToken cancellationToken = default);
}
