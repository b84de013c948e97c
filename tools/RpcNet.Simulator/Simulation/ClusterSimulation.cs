using System.Collections.Frozen;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Simulator.Simulation;

/// <summary>
/// A cluster on virtual time: real protocol state machines, a simulated network, one queue of events, and one seed. Equal options
/// and equal calls give equal runs, with the same <see cref="TraceHash"/>.
/// </summary>
/// <remarks>Not thread-safe. Several simulations can run in parallel.</remarks>
public sealed partial class ClusterSimulation
{
    private readonly EventQueue _queue = new();
    private readonly Dictionary<IPEndPoint, SimulatedNode> _byAddress = [];
    private readonly List<SimulatedNode> _nodes = [];
    private readonly List<IPEndPoint> _seedAddresses = [];
    private readonly List<SimulationEvent> _events = [];
    private readonly Random _random;
    private readonly SwimRules? _rules;
    private readonly InvariantChecker? _checker;
    private TimeSpan _nextLook;
    private TimeSpan _nextSecond = TimeSpan.FromSeconds(1);

    /// <summary>Creates the nodes and starts them all at once.</summary>
    public ClusterSimulation(SimulationOptions options)
        : this(options, rules: null)
    {
    }

    internal ClusterSimulation(SimulationOptions options, SwimRules? rules)
    {
        ArgumentNullException.ThrowIfNull(options);
        Options = options;
        Settings = options.Cluster.CreateProtocolSettings();
        Network = options.Network;
        _random = new Random(options.Seed);
        _rules = rules;
        _checker = options.CheckInvariants ? new InvariantChecker(this) : null;
        for (var i = 0; i < options.Nodes; i++)
        {
            Create();
        }

        for (var i = 0; i < Math.Min(options.Seeds, options.Nodes); i++)
        {
            _seedAddresses.Add(_nodes[i].Address);
        }

        if (options.ConvergedStart)
        {
            _nodes.ForEach(static n => n.Machine.StartAccepted());
            var records = _nodes.Select(n => n.Machine.Local).ToArray();
            var view = new CommonView(records);
            foreach (var node in _nodes)
            {
                node.Machine.Preload(view, Now);
            }

            _checker?.Preloaded(records);
        }

        foreach (var node in _nodes)
        {
            node.IsRunning = true;
            Step(node, m => m.Start(Now));
        }
    }

    /// <summary>The options.</summary>
    public SimulationOptions Options { get; }

    /// <summary>The protocol's settings of every node.</summary>
    internal SwimSettings Settings { get; }

    /// <summary>The network. Can be changed while the simulation runs.</summary>
    public NetworkConditions Network { get; }

    /// <summary>The virtual time since the start.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>All nodes, including those that have ended.</summary>
    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>Everything that the nodes have reported, in order.</summary>
    public IReadOnlyList<SimulationEvent> Events => _events;

    /// <summary>Inputs handled so far.</summary>
    public long Steps { get; private set; }

    /// <summary>A hash of everything that happened.</summary>
    public ulong TraceHash { get; private set; } = 14695981039346656037UL;

    /// <summary>A histogram of the bytes that a node sends in a second, in steps of 64 bytes.</summary>
    public long[] BytesPerSecond { get; } = new long[4096];

    /// <summary>Called whenever a node reports something. May change the simulation.</summary>
    public Action<SimulationEvent>? OnEvent { get; set; }

    /// <summary>Whether the events include changes of the quorum, for which the public enum has no member.</summary>
    internal bool RecordsQuorum { get; set; }

    /// <summary>Broken invariants; empty when the protocol is correct.</summary>
    public IReadOnlyList<string> Violations => _checker?.Violations ?? [];

    /// <summary>Runs for this long, or until <paramref name="until"/> holds (checked after each step).</summary>
    /// <returns>Whether the condition was fulfilled.</returns>
    public bool Run(TimeSpan time, Func<bool>? until = null)
    {
        var end = Now + time;
        while (until?.Invoke() != true)
        {
            var next = _queue.NextAt;
            if (next > end)
            {
                Now = end;
                return until?.Invoke() ?? true;
            }

            Now = next;
            CountSeconds();
            Handle(_queue.Take());
        }

        return true;
    }

    /// <summary>Runs an action at a later time.</summary>
    public void At(TimeSpan time, Action action) => Enqueue(HappeningKind.Action, time, node: null, action);

    /// <summary>Adds a node, which joins through the seeds.</summary>
    public SimulatedNode AddNode()
    {
        var node = Create();
        node.IsRunning = true;
        Step(node, m => m.Start(Now));
        return node;
    }

    /// <summary>Ends a process without a leave (SIGKILL).</summary>
    public void Crash(SimulatedNode node)
    {
        Note(1, node.Index, 0);
        node.IsRunning = false;
        node.WakeAt = TimeSpan.MaxValue;
    }

    /// <summary>Starts a process with another node's id at a new address.</summary>
    /// <param name="id">The id.</param>
    /// <param name="clockError">How far the clock of its host is ahead.</param>
    internal SimulatedNode AddNode(NodeId id, TimeSpan clockError = default)
    {
        var node = Create(id, clockError);
        node.IsRunning = true;
        Step(node, m => m.Start(Now));
        return node;
    }

    /// <summary>Changes the nodes that the seeds' names resolve to.</summary>
    internal void SetSeeds(IEnumerable<SimulatedNode> seeds)
    {
        _seedAddresses.Clear();
        _seedAddresses.AddRange(seeds.Select(static n => n.Address));
    }

    /// <summary>Starts a new process with the same id at the same address.</summary>
    public void Restart(SimulatedNode node)
    {
        Note(2, node.Index, 0);
        node.IsRunning = true;
        node.HasLeft = false;
        node.PausedUntil = TimeSpan.Zero;
        node.WakeAt = TimeSpan.MaxValue;
        Begin(node);
        _checker?.Restarted(node);
        Step(node, m => m.Start(Now));
    }

    /// <summary>Pauses a process (SIGSTOP, a long garbage collection).</summary>
    public void Pause(SimulatedNode node, TimeSpan duration)
    {
        Note(3, node.Index, (ulong)duration.Ticks);
        node.PausedUntil = Now + duration;
    }

    /// <summary>Makes a node leave. Its process ends when the leave is completed.</summary>
    public void Leave(SimulatedNode node) => Step(node, m => m.Leave(Now));

    /// <summary>Removes a failed member for good, as an operator does through one node.</summary>
    internal void RemoveFailed(SimulatedNode node, NodeId id) => Step(node, m => m.RemoveFailed(Now, id));

    /// <summary>Whether all running nodes have exactly the running nodes as members.</summary>
    public bool IsConverged() => Divergence() is null;

    /// <summary><see cref="IsConverged"/>, checked once in a virtual second.</summary>
    internal bool IsConvergedEverySecond() => IsDue(TimeSpan.FromSeconds(1)) && IsConverged();

    /// <summary>Whether every running node has all running nodes as members, checked every 100 ms.</summary>
    internal bool IsFullyJoinedEveryTick()
    {
        if (!IsDue(TimeSpan.FromMilliseconds(100)))
        {
            return false;
        }

        var running = _nodes.Count(n => n.IsRunning);
        return _nodes.TrueForAll(n => !n.IsRunning || n.Machine.LiveCount == running);
    }

    /// <summary>Whether no running node has updates to send, checked once in a virtual second.</summary>
    internal bool IsQuietEverySecond() =>
        IsDue(TimeSpan.FromSeconds(1)) && _nodes.TrueForAll(static n => !n.IsRunning || n.Machine.PendingUpdates == 0);

    private bool IsDue(TimeSpan period)
    {
        if (Now < _nextLook)
        {
            return false;
        }

        _nextLook = Now + period;
        return true;
    }

    /// <summary>Why the views differ, or null.</summary>
    public string? Divergence()
    {
        var running = _nodes.Where(n => n.IsRunning && !n.Machine.IsConflicted).ToArray();
        var expected = running.Aggregate(0UL, (hash, n) => hash ^ n.Machine.Local.Fingerprint);
        foreach (var node in running)
        {
            if (node.Machine.LiveCount != running.Length)
            {
                return $"{node} sees {node.Machine.LiveCount} members of {running.Length}";
            }

            if ((node.Machine.Table.Fingerprint ^ node.Machine.Local.Fingerprint) != expected)
            {
                return $"{node} sees other incarnations than there are";
            }

            if (node.Machine.SuspicionCount > 0)
            {
                return $"{node} still suspects a member";
            }
        }

        return null;
    }

    /// <summary>The percentile (0 … 1) of bytes sent by a node in a second.</summary>
    public double BytesPercentile(double share)
    {
        var total = BytesPerSecond.Sum();
        var wanted = (long)Math.Ceiling(total * share);
        long seen = 0;
        for (var i = 0; i < BytesPerSecond.Length; i++)
        {
            seen += BytesPerSecond[i];
            if (seen >= wanted)
            {
                return (i + 1) * 64;
            }
        }

        return 0;
    }

    internal void Step(SimulatedNode node, Action<SwimMachine> input)
    {
        input(node.Machine);
        EndStep(node);
    }

    internal void Notify(SimulatedNode node, in SwimEvent e)
    {
        var subject = e.Record?.Id ?? node.Id;
        var generation = e.Record?.Generation ?? 0;
        Note(16 + (ulong)e.Kind, node.Index, generation ^ StableHash.Of(subject.Value));
        _checker?.Notified(node, e);
        if (e.Kind == SwimEventKind.LeaveCompleted)
        {
            node.HasLeft = true;
            node.IsRunning = false;
            node.WakeAt = TimeSpan.MaxValue;
        }

        if (e.Kind == SwimEventKind.QuorumChanged && !RecordsQuorum)
        {
            return;
        }

        var happened = new SimulationEvent(Now, (SimulationEventKind)e.Kind, node.Index, subject, generation, e.Far.Length);
        _events.Add(happened);
        OnEvent?.Invoke(happened);
    }

    internal void Changed(SimulatedNode node, MemberEntry entry)
    {
        Note(8, node.Index, entry.Generation ^ (entry.Incarnation << 8) ^ ((ulong)entry.State << 56));
        _checker?.Changed(node, entry);
    }

    internal void ResolveSeeds(SimulatedNode node) =>
        Enqueue(HappeningKind.Seeds, Now, node);

    internal void Refused(SimulatedNode node, string reason) => Note(9, node.Index, StableHash.Of(reason));

    private SimulatedNode Create(NodeId? id = null, TimeSpan clockError = default)
    {
        var index = _nodes.Count;
        var address = new IPEndPoint(new IPAddress([10, (byte)(index >> 16), (byte)(index >> 8), (byte)index]), 7000);
        var node = new SimulatedNode(this, index, id ?? new NodeId($"node-{index:d4}"), address);
        _nodes.Add(node);
        _byAddress.Add(address, node);
        Begin(node, clockError);
        return node;
    }

    private void Begin(SimulatedNode node, TimeSpan clockError = default)
    {
        node.Starts++;
        var tags = new Dictionary<string, string>(StringComparer.Ordinal);
        if (Options.TagBytes > 0)
        {
            tags["role"] = new string((char)('a' + (node.Index % 26)), Math.Max(0, Options.TagBytes - 7));
        }

        node.Machine = new SwimMachine(
            Settings,
            new NodeIdentity(node.Id, (ulong)(1_700_000_000_000 + (long)(Now + clockError).TotalMilliseconds + node.Starts)),
            node.Address,
            tags.ToFrozenDictionary(StringComparer.Ordinal),
            new Random(_random.Next()),
            node.Effects,
            _rules);
    }

    private void EndStep(SimulatedNode node)
    {
        Steps++;
        if (node.Machine.NextWakeup <= Now)
        {
            node.Machine.Tick(Now);
        }

        Schedule(node);
        _checker?.AfterStep(node);
    }

    private void Schedule(SimulatedNode node)
    {
        if (!node.IsRunning)
        {
            return;
        }

        var wake = node.Machine.NextWakeup;
        if (wake < node.WakeAt && wake != TimeSpan.MaxValue)
        {
            node.WakeAt = wake;
            Enqueue(HappeningKind.Wake, wake < Now ? Now : wake, node, due: wake);
        }
    }

    private void Handle(in Happening happening)
    {
        if (happening.Kind == HappeningKind.Action)
        {
            ((Action)happening.Subject!)();
            return;
        }

        var node = happening.Node!;
        if (!node.IsRunning
            || happening.Life != node.Starts
            || (happening.Kind == HappeningKind.Wake && happening.Due != node.WakeAt))
        {
            return;
        }

        if (Now < node.PausedUntil)
        {
            _queue.Add(node.PausedUntil, happening);
            return;
        }

        if (node.Slowness > TimeSpan.Zero && !happening.IsDelayed)
        {
            _queue.Add(Now + (node.Slowness * _random.NextDouble()), happening with { IsDelayed = true });
            return;
        }

        switch (happening.Kind)
        {
            case HappeningKind.Wake:
                node.WakeAt = TimeSpan.MaxValue;
                node.Machine.Tick(Now);
                break;
            case HappeningKind.Seeds:
                node.Machine.SeedsResolved(Now, _seedAddresses);
                if (_seedAddresses.TrueForAll(node.Address.Equals))
                {
                    node.Machine.NoOtherSeeds(Now);
                }

                break;
            case HappeningKind.Deliver:
                var message = (SwimMessage)happening.Subject!;
                Note(4, node.Index, ((ulong)message.Kind << 32) ^ message.Sequence ^ ((ulong)message.Updates.Length << 40));
                node.Machine.Receive(Now, message);
                break;
        }

        EndStep(node);
    }

    private void Enqueue(HappeningKind kind, TimeSpan at, SimulatedNode? node, object? subject = null, TimeSpan due = default) =>
        _queue.Add(at, new Happening(kind, node, subject, node?.Starts ?? 0, due, IsDelayed: false));

    private void Note(ulong kind, int node, ulong detail)
    {
        TraceHash = (TraceHash ^ StableHash.Mix(kind ^ ((ulong)node << 8) ^ StableHash.Mix(detail ^ (ulong)Now.Ticks))) * 1099511628211UL;
    }

    private void CountSeconds()
    {
        while (Now >= _nextSecond)
        {
            _nextSecond += TimeSpan.FromSeconds(1);
            foreach (var node in _nodes)
            {
                if (node.IsRunning)
                {
                    BytesPerSecond[Math.Min(node.BytesThisSecond / 64, BytesPerSecond.Length - 1)]++;
                }

                node.BytesThisSecond = 0;
            }
        }
    }
}
