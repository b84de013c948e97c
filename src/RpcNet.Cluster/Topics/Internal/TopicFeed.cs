using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Cluster.Swim;

namespace RpcNet.Cluster.Topics;

/// <summary>Brings one other member's messages to this member's subscribers, and decides when some may have been lost.</summary>
/// <remarks>
/// A link that ends cleanly has brought everything. Any other end is a gap, and so is the next link: in between, the subscriber may have read old
/// data again, and a third member may have published and gone.
/// </remarks>
/// <param name="links">The node's links.</param>
/// <param name="topic">The topic's name.</param>
/// <param name="subscribed">The timestamp of the subscription.</param>
/// <param name="subscribers">Get messages and gaps.</param>
/// <param name="logger">Where to log.</param>
internal sealed class TopicFeed(MemberLinks links, TopicName topic, long subscribed, TopicSubscribers subscribers, ILogger logger)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan GreetingTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a failed member is tried. If it comes back later, the cluster reports it.</summary>
    private static readonly TimeSpan SearchTime = TimeSpan.FromMinutes(2);

    private readonly RandomSource _random = new(StableHash.Of(links.Node.Local.Id.Value));
    private int _process;
    private long _last;
    private bool _isLinked;
    private bool _hasOtherType;

    /// <summary>Whether the subscriber has been out of touch with the member since the last link.</summary>
    public bool WasApart { get; set; }

    /// <summary>Called if the member says that it has been running for longer than this one.</summary>
    public Action? MetOlder { get; set; }

    private TimeSpan Age => links.Time.GetElapsedTime(subscribed);

    /// <summary>Follows the member until it has no more to send. One run at a time; the next one continues after it.</summary>
    /// <param name="member">The member in its present state.</param>
    /// <param name="changed">Cancelled when the member has joined again, failed or left, or the subscription ends.</param>
    /// <param name="unsubscribed">Cancelled when the subscription ends.</param>
    public async Task RunAsync(ClusterMember member, CancellationToken changed, CancellationToken unsubscribed)
    {
        var hasFailed = member.State == MemberState.Failed;
        var (failures, since) = (0, Age);
        while (!changed.IsCancellationRequested && !(hasFailed && (!WasApart || Age - since > SearchTime)))
        {
            try
            {
                await ReceiveAsync(member, changed, unsubscribed).ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (Link.IsFailure(e))
            {
                // A live member that stays out of reach is a gap again and again, which limits how old the subscriber's data can get.
                if (!changed.IsCancellationRequested && (_isLinked || (!hasFailed && Age - since >= links.Node.MeetingTime)))
                {
                    (failures, since) = (_isLinked ? 0 : failures, Age);
                    Lose(member, e is OperationCanceledException ? "it doesn't answer" : e.Message);
                }
            }

            var delay = BackOff.Growing(FirstDelay, failures++, LongestDelay, _random);
            await Task.Delay(delay, links.Time, changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A failed member's link ends when it's back. The next one continues at once, and says what there is to say.
        if (hasFailed)
        {
            (_isLinked, WasApart) = (false, WasApart || _isLinked);
        }
        else if (!unsubscribed.IsCancellationRequested)
        {
            Lose(member, "it's no longer a member");
        }
    }

    private async Task ReceiveAsync(ClusterMember member, CancellationToken changed, CancellationToken unsubscribed)
    {
        using var timeout = new Deadline(GreetingTimeout, links.Time, changed);
        var link = await links.OpenAsync(member, LinkKind.Topic, WriteRequest, isLast: false, timeout.Token).ConfigureAwait(false);
        await using var closing = link.ConfigureAwait(false);
        try
        {
            using var greeting = await link.ReadFieldsAsync(timeout.Token).ConfigureAwait(false);
            var uptime = greeting is null ? null : await StartAsync(member, link, greeting, timeout.Token).ConfigureAwait(false);
            if (WasApart || (uptime > links.Node.MeetingTime && Age > links.Node.MeetingTime))
            {
                subscribers.AddGap(member.Name, "this member was out of touch with it");
            }

            (_isLinked, WasApart) = (uptime is not null, false);
            while (_isLinked && await link.ReadAsync(changed).ConfigureAwait(false) is { } frame)
            {
                Deliver(member, frame);
            }

            _isLinked = false;
        }
        catch (OperationCanceledException) when (!unsubscribed.IsCancellationRequested)
        {
            link.Doubt();
            throw;
        }
        finally
        {
            topic.Clashes.TryRemove(this, out _);
        }
    }

    private void WriteRequest(BinaryWriter writer)
    {
        writer.Write(topic.Value);

        // Without this, a member of 0.6 sends no greeting if it doesn't have the topic.
        writer.Write(true);
    }

    /// <summary>Asks for the messages after the last one, or else for those since the subscription.</summary>
    /// <returns>For how long the member has been running; null if it doesn't have the topic.</returns>
    private async Task<TimeSpan?> StartAsync(ClusterMember member, Link link, BinaryReader greeting, CancellationToken cancellationToken)
    {
        var (process, uptime) = (greeting.ReadInt32(), TimeSpan.FromTicks(greeting.ReadInt64()));
        var type = greeting.ReadString();
        if (greeting.ReadInt64() > links.Node.Uptime.Ticks)
        {
            MetOlder?.Invoke();
        }

        if (process == TopicServer.NoTopic)
        {
            return null;
        }

        var clash = topic.FindClash(type);
        _hasOtherType = clash is not null;
        if (clash is not null)
        {
            topic.Clashes[this] = clash;
            TopicEvents.Clash(logger, member.Name, clash);
        }

        (_last, _process) = (process == _process ? _last : 0, process);

        // The greeting was written before Age is read, so a delay on the way can only make this time too early.
        var since = uptime - Age;
        await link.WriteFieldsAsync(Write, isLast: false, cancellationToken).ConfigureAwait(false);
        return uptime;

        void Write(BinaryWriter writer)
        {
            writer.Write(_last);
            writer.Write(since.Ticks);

            // Asks for the ages of messages, which keep old ones from a subscriber that joins later. A member of 0.6 ignores this.
            writer.Write(true);
        }
    }

    private void Deliver(ClusterMember member, byte[] frame)
    {
        if (TopicFrame.Read(frame) is not { } message)
        {
            subscribers.AddGap(member.Name, "it publishes faster than this member receives");
            return;
        }

        _last = message.Number;
        if (_hasOtherType)
        {
            // It may be the subscriber's type after a move to another namespace, so the subscriber must learn of the loss.
            subscribers.AddGap(member.Name, "its messages have another type with the same name");
            return;
        }

        subscribers.Add(member.Id, message.Payload, message.Age);
    }

    private void Lose(ClusterMember member, string reason)
    {
        (_isLinked, WasApart) = (false, true);
        subscribers.AddGap(member.Name, reason);
    }
}
