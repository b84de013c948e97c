using System.Buffers;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Swim;
using RpcNet.Diagnostics;

namespace RpcNet.Cluster.Topics;

/// <summary>Sends the messages of this member's topics to the members that subscribe.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class TopicServer
{
    /// <summary>Stands in a greeting for the process's number if the member doesn't have the topic.</summary>
    public const int NoTopic = 0;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly MemberLinks _links;
    private readonly ILogger _logger;
    private readonly Dictionary<string, TopicLog> _logs;
    private readonly HashSet<Task> _sending = [];
    private readonly CancellationTokenSource _ended = new();
    private readonly long _created;

    /// <summary>Tells a subscriber whether its position belongs to this process. A node's generation can change while it runs.</summary>
    private readonly int _process = RandomNumberGenerator.GetInt32(1, int.MaxValue);

    public TopicServer(MemberLinks links, IEnumerable<TopicName> topics, ILoggerFactory loggers)
    {
        _links = links;
        _logger = SafeLogger.Create(loggers, TopicEvents.Category);
        Names = topics.ToDictionary(static name => name.Value, StringComparer.Ordinal);
        _logs = Names.Keys.ToDictionary(static name => name, static _ => new TopicLog(), StringComparer.Ordinal);
        _created = links.Time.GetTimestamp();
        links.Serve(LinkKind.Topic, ServeAsync);
    }

    /// <summary>The clock of the logs.</summary>
    public TimeSpan Now => _links.Time.GetElapsedTime(_created);

    /// <summary>Cancelled when the member is about to leave. That ends its own subscriptions.</summary>
    public CancellationToken Ended => _ended.Token;

    public IReadOnlyDictionary<string, TopicName> Names { get; }

    /// <summary>What is wrong with a topic that this member reads; null if nothing is.</summary>
    public string? Problem => Names.Values.SelectMany(static name => name.Clashes.Values).Min(StringComparer.Ordinal);

    /// <summary>Whether this member has found its cluster, or is the first of it.</summary>
    public bool HasJoined => !_links.Node.HasSeeds || _links.Node.Joined.IsCompletedSuccessfully;

    public TopicLog this[string topic] => _logs[topic];

    /// <summary>Ends the topics, and waits for a short time until the subscribers have all messages.</summary>
    public async Task FlushAsync()
    {
        var used = _logs.Where(static log => !log.Value.IsEmpty).Select(static log => log.Key).ToList();
        if (used.Count > 0)
        {
            await WaitForSubscribersAsync().ConfigureAwait(false);
        }

        if (!HasJoined)
        {
            used.ForEach(topic => TopicEvents.NeverJoined(_logger, topic));
        }

        foreach (var log in _logs.Values)
        {
            log.Complete();
        }

        await _ended.CancelAsync().ConfigureAwait(false);
        Task sent;
        lock (_sending)
        {
            sent = Task.WhenAll(_sending);
        }

        await sent.WaitAsync(FlushTimeout, _links.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Gives the other members time to hear of this one and to connect.</summary>
    private async Task WaitForSubscribersAsync()
    {
        // A restarted seed starts alone, and the other members may not have contacted it again yet.
        var node = _links.Node;
        if (node.HasSeeds && node.MeetingTime - node.Uptime is { Ticks: > 0 } search)
        {
            Task meeting = node.Met.WaitAsync(search, _links.Time);
            await meeting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var knownFor = node.Met.IsCompleted ? _links.Time.GetElapsedTime(await node.Met.ConfigureAwait(false)) : node.Uptime;
        if (knownFor < ShortLives.DiscoveryTime)
        {
            await Task.Delay(ShortLives.DiscoveryTime - knownFor, _links.Time).ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(Link link, BinaryReader request, CancellationToken cancellationToken)
    {
        var name = Names.GetValueOrDefault(request.ReadString());
        if (name is null)
        {
            await link.WriteFieldsAsync(writer => WriteGreeting(writer, name: null), isLast: true, cancellationToken).ConfigureAwait(false);
            return;
        }

        var sending = SendAsync(link, name, cancellationToken);
        lock (_sending)
        {
            _sending.RemoveWhere(static t => t.IsCompleted);
            _sending.Add(sending);
        }

        await sending.ConfigureAwait(false);
    }

    private async Task SendAsync(Link link, TopicName name, CancellationToken cancellationToken)
    {
        var log = _logs[name.Value];
        await link.WriteFieldsAsync(writer => WriteGreeting(writer, name), isLast: false, cancellationToken).ConfigureAwait(false);
        using var start = await link.ReadFieldsAsync(cancellationToken).ConfigureAwait(false) ?? throw new EndOfStreamException();
        var (last, since) = (start.ReadInt64(), TimeSpan.FromTicks(start.ReadInt64()));
        var wantsAges = Link.HasMore(start) && start.ReadBoolean();
        var position = last > 0 ? last + 1 : log.Find(since);

        // The subscriber sends nothing more. It ends its side when it has read the end, or has gone.
        Task ended = link.ReadAsync(cancellationToken).AsTask();
        try
        {
            var frames = new ArrayBufferWriter<byte>();
            while (!ended.IsCompleted)
            {
                frames.ResetWrittenCount();
                var more = log.Read(ref position, wantsAges ? Now : null, frames);
                await link.WriteAsync(frames.WrittenMemory, cancellationToken).ConfigureAwait(false);
                if (more is null)
                {
                    await link.EndAsync(cancellationToken).ConfigureAwait(false);
                    break;
                }

                await Task.WhenAny(more, ended).ConfigureAwait(false);
            }
        }
        finally
        {
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void WriteGreeting(BinaryWriter writer, TopicName? name)
    {
        writer.Write(name is null ? NoTopic : _process);
        writer.Write(Now.Ticks);
        writer.Write(name?.Type ?? "");
        writer.Write(_links.Node.Uptime.Ticks);
    }
}
