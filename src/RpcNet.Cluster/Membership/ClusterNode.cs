using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster.Membership;
using RpcNet.Cluster.Swim;
using RpcNet.Diagnostics;
using RpcNet.Input;
using RpcNet.Lifetime;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Cluster;

/// <summary>The cluster node of this process: runs the membership protocol over a transport.</summary>
/// <remarks>
/// Create the node, bind the process's listener, and call <see cref="StartAsync"/> with its address. Pass every inbound
/// connection with the ALPN <see cref="ClusterProtocol.Alpn"/> to <see cref="HandleConnectionAsync"/>. At the end, call
/// <see cref="LeaveAsync"/> and <see cref="DisposeAsync"/>, and then dispose the listener. Without the leave, the other members
/// see this node fail. All members can be called concurrently.
/// </remarks>
internal sealed class ClusterNode : IClusterMembership, IAsyncDisposable
{
    /// <summary>How many events a subscription buffers before it drops.</summary>
    private const int EventBufferSize = 1024;

    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);

    private readonly ClusterOptions _options;
    private readonly SwimSettings _settings;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger _logger;
    private readonly NodeId _id;
    private readonly EventHub _hub;
    private readonly MembershipLoop _loop;
    private readonly GossipReceiver _receiver;
    private readonly GossipConnections _connections;
    private readonly SeedList _seeds;
    private readonly MembershipView _view;
    private readonly Lock _lifeLock = new();
    private FrozenDictionary<string, string> _tags;
    private ImmutableSortedDictionary<string, bool> _singletons = ImmutableSortedDictionary.Create<string, bool>(StringComparer.Ordinal);
    private TimeSpan _startedAt;
    private TimeSpan _nextIdleCheck;
    private Task? _disposal;
    private volatile bool _hasQuorum;
    private volatile bool _isStarting;
    private volatile string[] _failingChecks = [];
    private long _lastInput;
    private long _lastInputTimeOfDay;

    /// <summary>Creates the node. Nothing runs before <see cref="StartAsync"/>.</summary>
    /// <param name="options">Read once. Without a NodeId the node gets a random one.</param>
    /// <param name="transport">Opens the outgoing gossip connections.</param>
    /// <param name="connectOptions">
    /// Returns the options for a connection to a peer: TLS identity and validation, idle timeout,
    /// <see cref="ClusterProtocol.Alpn"/> as the only ALPN, and inbound unidirectional streams, since peers send their answers
    /// over the same connection.
    /// </param>
    /// <param name="timeProvider">The clock; null for the system's.</param>
    /// <param name="random">Used by this node only; null for a random seed.</param>
    /// <param name="loggerFactory">Null for no logs.</param>
    /// <exception cref="ArgumentException">The options are invalid. The message lists each key and what it accepts.</exception>
    public ClusterNode(
        ClusterOptions options,
        ITransport transport,
        Func<EndPoint, TransportConnectOptions> connectOptions,
        TimeProvider? timeProvider = null,
        Random? random = null,
        ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(transport);
        ArgumentNullException.ThrowIfNull(connectOptions);
        options.ThrowIfInvalid();
        _options = options;
        _settings = options.CreateProtocolSettings();
        _time = timeProvider ?? TimeProvider.System;
        _random = random ?? new Random(Guid.NewGuid().GetHashCode());
        _logger = SafeLogger.Create(loggerFactory, "RpcNet.Cluster");
        _id = new NodeId(options.NodeId ?? string.Create(CultureInfo.InvariantCulture, $"node-{_random.NextInt64():x}"));
        _hub = new EventHub(EventBufferSize, _time);

        // Engines that complete on the thread pool would gain nothing from a thread for gossip.
        var hasThread = transport.CompletesOnCallersContext && _time.IsRealTime();
        _loop = new MembershipLoop(hasThread ? $"gossip {_id}" : null, _time, Fail);
        var connections = GossipConnectionSettings.Create(options.Profile);
        _connections = new GossipConnections(
            transport, connectOptions, connections, StallMonitor.For(_time), _logger, _loop.Run,
            (connection, token) => _receiver!.ReadAsync(connection, token), ReportLoss)
        {
            BelongsToAnother = (address, id) => MemberQueries.IsAnothers(Members, address, id),
        };
        _receiver = new GossipReceiver(_loop, _connections, _settings.ClusterName, () => Local.Address, _time, _logger);
        _seeds = new SeedList(options.Seeds, _loop, _connections, _time, _logger)
        {
            Lookup = async (host, token) => [.. await transport.ResolveAsync(new DnsEndPoint(host, 0), token).ConfigureAwait(false)],
        };
        _tags = TagText.Freeze(options.ListTags());
        var local = new ClusterMember
        {
            Id = _id,
            Generation = 0,
            Incarnation = 0,
            Address = new IPEndPoint(IPAddress.Any, 0),
            Tags = _tags,
            IsLocal = true,
            ClusterName = _settings.ClusterName,
        };
        _view = new MembershipView(local, _connections, _seeds, _hub, options.Profile, _time, _logger);
    }

    /// <inheritdoc cref="MembershipView.MayHaveOverlooked"/>
    internal event Action<string, string> MayHaveOverlooked
    {
        add => _view.MayHaveOverlooked += value;
        remove => _view.MayHaveOverlooked -= value;
    }

    /// <inheritdoc/>
    public ClusterMember Local => _view.Local;

    /// <inheritdoc/>
    public ImmutableArray<ClusterMember> Members => _hub.Members;

    /// <summary>Completes when the node is disposed. Faults when a defect has ended its part in the cluster.</summary>
    public Task Completion => _loop.Completion;

    internal StopWatchdog Watchdog { get => _hub.Watchdog; set => _hub.Watchdog = value; }

    /// <inheritdoc/>
    public bool HasQuorum => _options.Quorum == QuorumRule.None || (TimeSinceInput < _settings.Partition.StableViewTime && _hasQuorum);

    /// <summary>After a pause or a suspension, the machine's view is out of date until its next input. Only the time of day shows a suspension.</summary>
    private TimeSpan TimeSinceInput => TimeSpan.FromTicks(Math.Max(
        _loop.Now.Ticks - Interlocked.Read(ref _lastInput), _time.GetUtcNow().UtcTicks - Interlocked.Read(ref _lastInputTimeOfDay)));

    /// <inheritdoc/>
    public string? Exclusion => _loop.Read(static (machine, now) => machine.Exclusion(now));

    /// <summary>Messages dropped because they couldn't be read.</summary>
    public long MalformedMessages => _receiver.Malformed;

    /// <summary>Messages received and understood.</summary>
    public long ReceivedMessages => _receiver.Received;

    /// <summary>Messages sent.</summary>
    public long SentMessages => _connections.Sent;

    /// <summary>Bytes of the messages sent, without QUIC's own.</summary>
    public long SentBytes => _connections.SentBytes;

    internal long DroppedMessages => _connections.Dropped;

    /// <summary>How the names of seeds become addresses.</summary>
    internal Func<string, CancellationToken, Task<IPAddress[]>> Resolve
    {
        init => _seeds.Lookup = value;
    }

    /// <summary>The state machine and what drives it, for metrics.</summary>
    internal MembershipLoop Loop => _loop;

    internal SwimStatistics? Statistics => _loop.Machine?.Statistics;

    /// <summary>
    /// The members that have failed and aren't forgotten yet. One that failed before this node joined has only an id; its address is then that of no
    /// host.
    /// </summary>
    internal IReadOnlyList<ClusterMember> FailedMembers => _loop.Read(static (machine, _) => machine.Table.Dead
        .Where(static e => e.State == MemberState.Failed)
        .Select(static e => new ClusterMember
        {
            Id = e.Id,
            Generation = e.Generation,
            Incarnation = e.Incarnation,
            Address = e.Record?.Address ?? new IPEndPoint(IPAddress.None, 0),
            Tags = e.Record?.Tags ?? FrozenDictionary<string, string>.Empty,
            State = e.State,
            NamesItself = e.Record?.Flags.HasFlag(RecordFlags.NamesItself) == true,
        })
        .ToList()) ?? [];

    internal string ClusterName => _settings.ClusterName;

    /// <summary>May be changed only before the start.</summary>
    internal SwimSettings Settings => _settings;

    /// <summary>How long this node has known each member to be in its state.</summary>
    internal IReadOnlyDictionary<NodeId, TimeSpan> StateAges =>
        _loop.Read(static (machine, now) => machine.Table.Live.Concat(machine.Table.Dead).ToDictionary(static e => e.Id, e => now - e.StateSince)) ?? [];

    /// <summary>The time since the start; zero before it.</summary>
    internal TimeSpan Uptime => _loop.Read((_, now) => now - _startedAt);

    internal TimeSpan MeetingTime => _settings.MeetingTime;

    internal bool HasSeeds => _options.Seeds.Count > 0;

    /// <inheritdoc cref="SeedList.Joined"/>
    internal Task Joined => _seeds.Joined;

    /// <inheritdoc cref="MembershipView.Met"/>
    internal Task<long> Met => _view.Met;

    /// <summary>What dials members and what reads their connections, for the streams of topics and leases.</summary>
    internal (GossipConnections Dialer, GossipReceiver Receiver) Connections => (_connections, _receiver);

    private FrozenDictionary<string, string> PublishedTags => UnhealthyTag.AddTo(
        SingletonTag.AddTo(_isStarting ? StartingTag.AddTo(_tags, _settings.MaxTagBytes) : _tags, _singletons, _settings.MaxTagBytes),
        _failingChecks,
        _settings.MaxTagBytes);

    /// <summary>Starts the node. Returns at once; the node tries its seeds in the background until one answers.</summary>
    /// <param name="listening">
    /// Where the process's listener is bound. Other nodes use this address unless <see cref="ClusterOptions.AdvertiseAddress"/>
    /// is set.
    /// </param>
    /// <param name="generation">
    /// Must be higher than all earlier ones of this node id; null for the current time in milliseconds. When other members know a
    /// higher one, the node takes one above that.
    /// </param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="listening"/> is a wildcard address and <see cref="ClusterOptions.AdvertiseAddress"/> is not set, or that is a name
    /// without an address.
    /// </exception>
    /// <exception cref="InvalidOperationException">The node was started before.</exception>
    public ValueTask StartAsync(IPEndPoint listening, ulong? generation = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(listening);
        cancellationToken.ThrowIfCancellationRequested();
        var advertised = new AdvertisedAddress(_options.AdvertiseAddress, listening);
        return advertised.Find() is { } address ? Start(address, generation) : LookUpAndStartAsync();

        async ValueTask LookUpAndStartAsync() =>
            await Start(await advertised.LookUpAsync(_seeds.Lookup, cancellationToken).ConfigureAwait(false), generation).ConfigureAwait(false);
    }

    private ValueTask Start(IPEndPoint address, ulong? generation)
    {
        lock (_lifeLock)
        {
            ObjectDisposedException.ThrowIf(_disposal is not null, this);
            if (_loop.Machine is not null)
            {
                throw new InvalidOperationException("The cluster node was started before.");
            }

            var identity = new NodeIdentity(_id, generation ?? (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds());
            var machine = new SwimMachine(_settings, identity, address, PublishedTags, _random, _view);
            ClusterLog.Started(_logger, _id, identity.Generation, _settings.ClusterName, address);
            _startedAt = _loop.Now;
            _view.Update(machine, isFirst: true);
            _view.Publish();
            _loop.Start(machine, AfterInput, _view.Publish);
            MembershipMetrics.Add(this);
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Serves an inbound connection with the ALPN <see cref="ClusterProtocol.Alpn"/> until it ends or the token is cancelled, and
    /// disposes it. Nothing that the peer does makes this throw.
    /// </summary>
    public Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return _loop.RunOnThread(() => _receiver.ServeAsync(connection, isDialed: false, cancellationToken));
    }

    /// <summary>
    /// Closes gossip connections, whichever side opened them, such as those of certificates that have been revoked since. The peer learns that it's
    /// unauthorized.
    /// </summary>
    /// <param name="isRefused">Whether to close a connection. It may have ended already.</param>
    public Task CloseConnectionsAsync(Func<ITransportConnection, bool> isRefused)
    {
        ArgumentNullException.ThrowIfNull(isRefused);
        return _receiver.CloseAsync(isRefused);
    }

    /// <summary>Closes gossip connections without an error, so that the next message needs a new handshake.</summary>
    internal Task RenewConnectionsAsync(Func<ITransportConnection, bool> isOutdated) => _receiver.CloseAsync(isOutdated, errorCode: 0);

    /// <inheritdoc/>
    public ImmutableArray<ClusterMember> MembersWithTags(Func<ClusterMember, bool> filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        return [.. Members.Where(filter)];
    }

    /// <inheritdoc/>
    public ImmutableArray<ClusterMember> MembersWithTags(params ReadOnlySpan<KeyValuePair<string, string>> tags)
    {
        var wanted = tags.ToArray();
        return MembersWithTags(member => wanted.All(tag => member.HasTag(tag.Key, tag.Value)));
    }

    /// <inheritdoc/>
    public ClusterMember? Find(NodeId id) => MemberQueries.Find(Members, id);

    /// <inheritdoc/>
    public IAsyncEnumerable<ClusterEvent> SubscribeAsync(CancellationToken cancellationToken = default) =>
        _hub.SubscribeAsync(cancellationToken);

    /// <summary>The events of <see cref="SubscribeAsync"/>, and <see cref="FailedMemberListed"/>.</summary>
    internal IAsyncEnumerable<ClusterEvent> SubscribeWithFailedAsync(CancellationToken cancellationToken) =>
        _hub.SubscribeAsync(listsFailed: true, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ImmutableArray<ClusterMember>> WaitForAsync(
        Func<ImmutableArray<ClusterMember>, bool> condition,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return _hub.WaitForAsync(condition, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask UpdateTagsAsync(IReadOnlyDictionary<string, string> tags, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(tags);
        return ChangeTags(_ => tags, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask SetTagAsync(string key, string? value, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        IEnumerable<KeyValuePair<string, string>> added = value is null ? [] : [new(key, value)];
        return ChangeTags(old => old.ExceptBy([TagText.FindName(old.Keys, key)], static t => t.Key).Concat(added).ToDictionary(StringComparer.Ordinal), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<bool> RemoveFailedAsync(NodeId id, CancellationToken cancellationToken = default)
    {
        bool? isRemoved = false;
        await _loop.InvokeAsync((machine, now) => isRemoved = machine.RemoveFailed(now, id)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return isRemoved ?? throw new InvalidOperationException(
            $"The member '{id}' is alive. Stop its process instead; only failed members can be removed.");
    }

    /// <inheritdoc/>
    public double? GetPhi(NodeId id) => _loop.Read((machine, now) => machine.Phi(now, id));

    /// <inheritdoc/>
    public async ValueTask JoinAsync(IEnumerable<string> seeds, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        foreach (var seed in seeds)
        {
            if (AddressText.Read(seed ?? "").Problem is { } problem)
            {
                throw new FormatException($"The seed '{RpcText.ToPrintable(seed)}' {RpcText.ToPrintable(problem)}.");
            }

            _seeds.Add(seed!);
        }

        ObjectDisposedException.ThrowIf(!_loop.Post(static (machine, now, _) => machine.RetrySeeds(now)), this);
        await EventHub.WaitAsync(_seeds.Joined, Watchdog.EndOf(cancellationToken), cancellationToken).ConfigureAwait(false);

        // The members in the seed's answer are published after that input.
        await _loop.InvokeAsync(static (_, _) => { }).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask LeaveAsync(CancellationToken cancellationToken = default)
    {
        lock (_lifeLock)
        {
            if (_loop.Machine is null || _disposal is not null)
            {
                return;
            }
        }

        _loop.Post(static (machine, now, _) => machine.Leave(now));
        using var deadline = new Deadline(_settings.LeaveTimeout, _time, cancellationToken);
        try
        {
            if (await _view.Left.WaitAsync(deadline.Token).ConfigureAwait(false))
            {
                ClusterLog.LeftCluster(_logger, _settings.ClusterName);
            }
            else
            {
                ClusterLog.LeaveTimedOut(_logger);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            ClusterLog.LeaveTimedOut(_logger);
        }
    }

    /// <summary>Stops the node at once. The other members see it fail unless it has left before.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_lifeLock)
        {
            _disposal ??= DisposeAsyncCore();
            return new ValueTask(_disposal);
        }
    }

    private async Task DisposeAsyncCore()
    {
        // The caller holds the lock until the first await.
        await Task.Yield();
        MembershipMetrics.Remove(this);
        try
        {
            await _loop.StopAsync().ConfigureAwait(false);
            await _seeds.StopAsync().ConfigureAwait(false);
            await _connections.CloseAsync().ConfigureAwait(false);
        }
        finally
        {
            _hub.Close();
            EndWaits(new ObjectDisposedException(nameof(ClusterNode)));
            _loop.StopThread();
        }
    }

    private void Fail(Exception e)
    {
        ClusterLog.LoopFailed(_logger, e);
        EndWaits(e);
    }

    private void EndWaits(Exception reason)
    {
        _view.CancelLeave();
        _seeds.Fail(reason);
    }

    private void AfterInput(SwimMachine machine, TimeSpan now)
    {
        _hasQuorum = machine.HasQuorum;
        Interlocked.Exchange(ref _lastInput, now.Ticks);
        Interlocked.Exchange(ref _lastInputTimeOfDay, _loop.InputTimeOfDay.UtcTicks);
        _view.Update(machine);
        if (now >= _nextIdleCheck)
        {
            _nextIdleCheck = now + IdleCheckInterval;
            _connections.CloseIdle(machine.LiveCount);
        }
    }

    /// <summary>A lost connection may mean that its peer is gone.</summary>
    private void ReportLoss(IPEndPoint address) => _loop.Post(static (machine, now, state) => machine.ProbeNow(now, (IPEndPoint)state!), address);

    /// <summary>Tells the members whether this node's host is still starting.</summary>
    internal ValueTask SetStartingAsync(bool isStarting) =>
        Interlocked.Exchange(ref _isStarting, isStarting) == isStarting ? default : ChangeTags(static tags => tags, CancellationToken.None);

    /// <summary>Tells the members which health checks of this node's host fail.</summary>
    internal ValueTask SetFailingChecksAsync(string[] names)
    {
        _failingChecks = names;
        return ChangeTags(static tags => tags, CancellationToken.None);
    }

    /// <summary>Returns the ids of all members that haven't left or been removed. One that fails at this moment is among them.</summary>
    internal List<NodeId> ListLiveAndFailed() => _loop.Read(static (machine, _) => machine.Table.Live.Concat(machine.Table.Dead)
        .Where(static e => e.State != MemberState.Left)
        .Select(static e => e.Id)
        .Append(machine.Local.Id)
        .ToList()) ?? [];

    /// <summary>Tells the members whether this node runs a singleton.</summary>
    internal ValueTask SetSingletonAsync(string name, bool isRunning) => ChangeTags(
        tags =>
        {
            _singletons = _singletons.SetItem(name, isRunning);
            return tags;
        },
        CancellationToken.None);

    /// <summary>Replaces the local node's tags by what <paramref name="change"/> makes of them.</summary>
    /// <exception cref="ArgumentException">As for <see cref="UpdateTagsAsync"/>.</exception>
    internal async ValueTask ChangeTags(
        Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>> change,
        CancellationToken cancellationToken)
    {
        Task done;
        lock (_lifeLock)
        {
            ObjectDisposedException.ThrowIf(_disposal is not null, this);
            var tags = TagText.Freeze(change(_tags).Where(static t => !StartingTag.Matches(t) && t.Key != StateTags.Unhealthy));
            var size = SwimCodec.MeasureTags(tags);
            if (size > _settings.MaxTagBytes)
            {
                throw new ArgumentException($"The tags take {size} bytes and may take {_settings.MaxTagBytes}.", nameof(change));
            }

            _tags = tags;
            tags = PublishedTags;
            if (_loop.Machine is null)
            {
                _view.Local = _view.Local with { Tags = tags };
                return;
            }

            done = _loop.InvokeAsync((machine, now) => machine.SetTags(now, tags));
        }

        await done.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
