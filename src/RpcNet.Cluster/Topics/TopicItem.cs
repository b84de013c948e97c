namespace RpcNet.Cluster;

/// <summary>A message of an <see cref="IClusterTopic{T}"/>, or a gap. The default value is a gap.</summary>
/// <typeparam name="T">The type of the message.</typeparam>
/// <param name="message">The message.</param>
/// <param name="sender">The member that published it.</param>
public readonly struct TopicItem<T>(T message, NodeId sender)
    where T : notnull
{
    private readonly bool _hasMessage = true;

    /// <summary>Whether this says that messages may have been lost. Read again from its source what the messages keep up to date.</summary>
    public bool IsGap => !_hasMessage;

    /// <summary>The message.</summary>
    /// <exception cref="InvalidOperationException">This is a gap.</exception>
    public T Message => _hasMessage ? message : throw new InvalidOperationException("Messages may have been lost, and this item only says so. Check IsGap first.");

    /// <summary>The member that published the message; empty for a gap.</summary>
    public NodeId Sender => sender;
}
