using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Diagnostics;
using RpcNet.Serialization;
using RpcNet.Threading;

namespace RpcNet.Cluster.Topics;

/// <summary>Turns messages into bytes and back, and hands this member's own to its subscribers.</summary>
internal sealed class ClusterTopic<T>(string name, MemberLinks links, TopicServer server, ILoggerFactory loggers) : IClusterTopic<T>
    where T : notnull
{
    /// <summary>Seeds are asked at least every 5 s, so this allows for a seed that restarts or starts late.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    private readonly TopicLog _log = server[name];
    private readonly TopicSerializer<T> _serializer = new();
    private readonly ILogger _logger = SafeLogger.Create(loggers, TopicEvents.Category);
    private readonly LogLimiter _unreadableLog = new(links.Time, TimeSpan.FromSeconds(10));
    private readonly LogLimiter _nullMemberLog = new(links.Time, TimeSpan.FromSeconds(10));
    private readonly LogLimiter _gapLog = new(links.Time, TimeSpan.FromSeconds(10));
    private readonly KeyValuePair<string, object?>[] _tags = [MembershipMetrics.TagOf(links.Node), new("rpcnet.topic", name)];
    private readonly Lock _lock = new();
    private TopicSubscribers? _subscribers;
    private Task _following = Task.CompletedTask;

    public ValueTask PublishAsync(T message, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        cancellationToken.ThrowIfCancellationRequested();
        var payload = _serializer.Write(message, TopicLog.MaxMessageBytes, out var nullMember) ?? throw new ArgumentException(
            $"The message for the topic {name} is larger than the limit of {TopicLog.MaxMessageBytes} bytes. "
            + "Publish a key, and let subscribers fetch the data.",
            nameof(message));

        // Concurrent publishers get the same order here as at other members.
        lock (_lock)
        {
            if (!_log.TryAdd(server.Now, payload))
            {
                throw new ObjectDisposedException(null, $"This member has left the cluster, so it can't publish on the topic {name}.");
            }

            _subscribers?.Add(links.Node.Local.Id, payload, age: TimeSpan.Zero);
        }

        if (nullMember is not null && _nullMemberLog.ShouldLog(out var suppressed))
        {
            TopicEvents.NullMember(_logger, name, nullMember, suppressed);
        }

        MembershipMetrics.Coordination.Published.Add(1, _tags);
        return server.HasJoined ? ValueTask.CompletedTask : new ValueTask(WaitForJoinAsync(cancellationToken));
    }

    public async IAsyncEnumerable<TopicItem<T>> SubscribeAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var inbox = new TopicInbox(LogGap);
        var (subscribers, following) = Join(inbox);

        // A subscriber that is busy or has stopped reading must not keep the subscription open.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, links.Node.Watchdog.EndOf(cancellationToken));
        using var leaving = stop.Token.Register(() => subscribers.Leave(inbox));
        try
        {
            while (await inbox.ReadAsync(cancellationToken).ConfigureAwait(false) is { } delivery)
            {
                var item = delivery.IsGap ? default : Read(delivery);
                (item.IsGap ? MembershipMetrics.Coordination.Gaps : MembershipMetrics.Coordination.Received).Add(1, _tags);
                yield return item;
            }

            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            subscribers.Leave(inbox);
            if (subscribers.Closed.IsCancellationRequested)
            {
                await following.ConfigureAwait(false);
            }
        }
    }

    /// <summary>Adds a subscriber to the running subscription, or starts one.</summary>
    private (TopicSubscribers Subscribers, Task Following) Join(TopicInbox inbox)
    {
        lock (_lock)
        {
            if (_subscribers is not null && _subscribers.TryJoin(inbox))
            {
                return (_subscribers, _following);
            }

            _subscribers = new TopicSubscribers(links.Time, LogGap);
            _subscribers.TryJoin(inbox);
            var subscription = new TopicSubscription(links, server.Names[name], _subscribers, _logger);
            _following = BackgroundTasks.RunDetached(() => subscription.RunAsync(server.Ended));
            return (_subscribers, _following);
        }
    }

    /// <summary>No other member knows of this one yet. If it stopped now, they would get neither the message nor a gap.</summary>
    private async Task WaitForJoinAsync(CancellationToken cancellationToken)
    {
        try
        {
            var joined = links.Node.Joined.WaitAsync(JoinTimeout, links.Time, cancellationToken);
            await EventHub.WaitAsync(joined, links.Node.Watchdog.EndOf(cancellationToken), cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException) when (links.Node.Loop.Machine is null)
        {
            throw new TimeoutException($"The message on the topic {name} has reached no other member. Start the host before you publish.");
        }
        catch (TimeoutException)
        {
            throw new TimeoutException(
                $"The message on the topic {name} has reached no other member, because no seed in {ClusterOptions.SectionName}:Seeds "
                + $"has answered for {JoinTimeout.TotalSeconds} s. It can still arrive if this member joins its cluster later.");
        }
    }

    private void LogGap(string member, string reason)
    {
        if (_gapLog.ShouldLog(member + reason))
        {
            TopicEvents.Gap(_logger, name, member, reason);
        }
    }

    private TopicItem<T> Read(TopicInbox.Delivery delivery)
    {
        try
        {
            var message = _serializer.Read(delivery.Payload);
            return new TopicItem<T>(message ?? throw new RpcSerializationException("The message is null."), delivery.Sender);
        }
        catch (RpcSerializationException e)
        {
            if (_unreadableLog.ShouldLog(out var suppressed))
            {
                TopicEvents.Unreadable(_logger, delivery.Sender, name, e.Message, suppressed);
            }

            return default;
        }
    }
}
