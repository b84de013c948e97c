using System.Net;
using Microsoft.Extensions.Hosting;
using RpcNet.Testing.Hosting;
using RpcNet.Testing.InMemory;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Testing;

/// <summary>
/// A whole cluster in one process. Each node is an application's host, as in <see cref="RpcTestHost"/>. All nodes share an in-memory
/// network and a virtual time, which only the test advances.
/// </summary>
/// <remarks>
/// <para>
/// The clock moves from one due timer to the next, and only while nothing is in flight: no call, message, continuation or thread-pool work
/// item of the nodes, or of calls that the test made to them. The cluster counts this work instead of guessing. However busy the machine or
/// the process is, a timeout fires only when the cluster's own time ran out.
/// </para>
/// <para>
/// For that to work, services must wait with the <see cref="TimeProvider"/> of their container, must not use the real network, and must not
/// block thread-pool threads. The test must await the tasks it starts and must not block on them. If test code runs alongside
/// <see cref="AdvanceAsync(TimeSpan, CancellationToken)"/> under the test framework's <see cref="SynchronizationContext"/>, start it with
/// <see cref="RunAsync(Func{Task})"/>. Work on a thread that a service creates counts once the thread runs. A thread that only waits
/// for input, as those of logging providers do, doesn't count. Members may be called concurrently;
/// the cluster handles the calls one at a time.
/// </para>
/// </remarks>
public sealed partial class RpcTestCluster : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    /// <summary>Leaves room to end a node by force after <see cref="StartLimit"/>.</summary>
    private static readonly TimeSpan StopLimit = 2 * StartLimit;

    private readonly RpcTestClusterOptions _options;
    private readonly Pump _pump;
    private readonly List<RpcTestNode> _nodes = [];
    private readonly List<(IHost Host, InMemoryTransport Transport, NodeClock Clock)> _detachedHosts = [];
    private Task? _disposal;

    /// <summary>Creates a cluster without nodes.</summary>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of its range.</exception>
    public RpcTestCluster(RpcTestClusterOptions? options = null)
    {
        _options = options ?? new RpcTestClusterOptions();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(_options.Patience, TimeSpan.Zero, nameof(options));
        _pump = new Pump(_options.StartTime ?? TimeProvider.System.GetUtcNow(), _options.Patience);
        Time = _pump.CreateClock();
        Network = new InMemoryNetwork(_options.Seed, Time) { Tracker = _pump.Tracker, Conditions = _options.Links };
        _pump.MessagesTakeTime = Network.DelaysEveryLink;
        Join();
    }

    /// <summary>The cluster's time, for test code that has to wait.</summary>
    public TimeProvider Time { get; }

    /// <summary>The network, to set the conditions of its links.</summary>
    public InMemoryNetwork Network { get; }

    /// <summary>The nodes, in the order in which they were added.</summary>
    public IReadOnlyList<RpcTestNode> Nodes => _nodes;

    internal WorkTracker Tracker => _pump.Tracker;

    /// <summary>A node by its name.</summary>
    /// <exception cref="ArgumentException">No node has that name.</exception>
    public RpcTestNode this[string name]
    {
        get
        {
            Join();
            return _nodes.Find(n => n.Name == name)
                ?? throw new ArgumentException($"There's no node '{name}'. The nodes are {string.Join(", ", _nodes.Select(static n => n.Name))}.", nameof(name));
        }
    }

    /// <summary>Adds a node. <see cref="StartAsync()"/> starts it.</summary>
    /// <remarks>
    /// Its configuration contains RpcNet:Listen:Address, an address of the network, and RpcNet:Cluster:Seeds:0, the first node's address.
    /// The settings in the options override them. Configuration files and environment variables aren't read.
    /// </remarks>
    /// <param name="name">The node's name, unique in the cluster.</param>
    /// <param name="configure">Configures the builder as the application's Program does. Called at each start.</param>
    /// <param name="options">How the node differs from the application.</param>
    /// <exception cref="ArgumentException">The name is taken.</exception>
    public RpcTestNode Add(string name, Action<HostApplicationBuilder> configure, RpcTestNodeOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(configure);
        Join();
        if (_nodes.Exists(n => n.Name == name))
        {
            throw new ArgumentException($"A node named '{name}' already exists.", nameof(name));
        }

        var node = new RpcTestNode(
            this, name, new IPEndPoint(Network.NextAddress(), TestHosting.Port), configure, options ?? new RpcTestNodeOptions());
        _nodes.Add(node);
        return node;
    }

    /// <summary>Starts all nodes that aren't running, one after the other. The time advances until they can be called.</summary>
    /// <exception cref="TimeoutException">A node didn't start within five minutes of virtual time.</exception>
    public Task StartAsync()
    {
        Join();
        return StartAllAsync(_nodes.FindAll(static n => !n.IsRunning));
    }

    /// <summary>Starts a node for the first time, or restarts a stopped or killed one at the same address.</summary>
    /// <exception cref="InvalidOperationException">The node is already running.</exception>
    /// <exception cref="TimeoutException">The node didn't start within five minutes of virtual time.</exception>
    public Task StartAsync(string node)
    {
        var started = this[node];
        return started.IsRunning ? throw new InvalidOperationException($"The node '{node}' is already running.") : StartAllAsync([started]);
    }

    /// <summary>Stops a node, as SIGTERM does: it drains, leaves the cluster and exits. The time advances as far as it needs.</summary>
    /// <exception cref="InvalidOperationException">The node isn't running, or is paused.</exception>
    /// <exception cref="TimeoutException">A service didn't stop, so its node was ended by force. The message names both.</exception>
    public Task StopAsync(string node)
    {
        var stopped = Running(node);
        return stopped.IsPaused
            ? throw new InvalidOperationException($"The node '{node}' is paused.")
            : AdvanceUntilAsync(RunAsync(() => StopAsync(stopped)), StopLimit);
    }

    /// <summary>
    /// Runs test code on the thread pool as part of the cluster's work. Use it for code that runs while the test advances the time.
    /// </summary>
    /// <returns>The code's task.</returns>
    public Task RunAsync(Func<Task> code)
    {
        ArgumentNullException.ThrowIfNull(code);
        using (Tracker.Enter())
        {
            return Task.Run(code);
        }
    }

    /// <inheritdoc cref="RunAsync(Func{Task})" />
    /// <typeparam name="T">The type of the code's result.</typeparam>
    public Task<T> RunAsync<T>(Func<Task<T>> code)
    {
        ArgumentNullException.ThrowIfNull(code);
        using (Tracker.Enter())
        {
            return Task.Run(code);
        }
    }

    /// <summary>Stops the running nodes, the last one added first, and frees everything.</summary>
    /// <exception cref="TimeoutException">A service didn't stop, so its node was ended by force. The message names both.</exception>
    public ValueTask DisposeAsync()
    {
        WorkTracker.Current = null;
        return new ValueTask(_disposal ??= DisposeOnceAsync());
    }

    /// <summary>
    /// Counts what the caller does from now on as the cluster's work, until the caller awaits. The thread counts while it runs, and the
    /// work that it starts counts until it has finished.
    /// </summary>
    internal void Join() => WorkTracker.Current = _pump.Tracker;

    internal IEnumerable<KeyValuePair<string, string?>> SettingsOf(RpcTestNode node)
    {
        yield return new("RpcNet:Listen:Address", node.Address.ToString());
        if (node != _nodes[0])
        {
            yield return new("RpcNet:Cluster:Seeds:0", _nodes[0].Address.ToString());
        }
    }

    private async Task StartAllAsync(List<RpcTestNode> nodes)
    {
        foreach (var node in nodes)
        {
            await StartAsync(node).ConfigureAwait(false);
        }

        using var arrival = new Arrival(Network, nodes.Select(static n => n.Started!));
        await _pump.AdvanceAsync(Arrival.Limit, arrival.Advance, CancellationToken.None).ConfigureAwait(false);
    }

    private async Task StartAsync(RpcTestNode node)
    {
        var clock = _pump.CreateClock();
        var transport = Network.CreateTransport(node.Name, node.Address.Address, clock);
        Separate(node.Name, transport);
        try
        {
            await AdvanceUntilAsync(RunAsync(() => node.StartAsync(transport, clock)), StartLimit).ConfigureAwait(false);
        }
        catch when (node.IsRunning)
        {
            _detachedHosts.Add((node.DetachHost(), transport, clock));
            throw;
        }
    }

    private async Task StopAsync(RpcTestNode node)
    {
        try
        {
            if (await HostStop.RunAsync(node.Host!, Time, StartLimit, CancellationToken.None).ConfigureAwait(false) is { } overdue)
            {
                throw new TimeoutException($"The node '{node.Name}' didn't stop, and was ended: {overdue.Reason}");
            }
        }
        finally
        {
            await LogFlush.DisposeHostAsync(node.DetachHost()).ConfigureAwait(false);
            Network.Kill(node.Transport!);
        }
    }

    private RpcTestNode Running(string name)
    {
        var node = this[name];
        return node.IsRunning ? node : throw new InvalidOperationException($"The node '{name}' isn't running.");
    }

    private async Task DisposeOnceAsync()
    {
        try
        {
            // The hosts end one after the other, and each killed one waits in vain for answers to its leave.
            await AdvanceUntilAsync(RunAsync(EndAsync), (1 + _nodes.Count + _detachedHosts.Count) * StopLimit).ConfigureAwait(false);
        }
        finally
        {
            WorkTracker.Current = null;
            _pump.Dispose();
        }
    }

    private async Task EndAsync()
    {
        foreach (var node in _nodes)
        {
            await node.CloseChannelAsync().ConfigureAwait(false);
        }

        var stops = new List<Task>();
        foreach (var node in _nodes.Where(static n => n.IsRunning).Reverse().ToList())
        {
            if (node.IsPaused)
            {
                _detachedHosts.Add((node.DetachHost(), node.Transport!, node.Clock!));
            }
            else
            {
                // A node that fails to stop must not keep the others running.
                stops.Add(StopAsync(node));
                await stops[^1].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        foreach (var (host, transport, clock) in _detachedHosts)
        {
            Network.Halt(transport);
            clock.Revive();
            Network.Kill(transport);
            await LogFlush.DisposeHostAsync(host).ConfigureAwait(false);
        }

        await Task.WhenAll(stops).ConfigureAwait(false);
    }
}
