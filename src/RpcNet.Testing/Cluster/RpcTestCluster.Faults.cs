using RpcNet.Testing.InMemory;

namespace RpcNet.Testing;

public sealed partial class RpcTestCluster
{
    private readonly List<(HashSet<string> One, HashSet<string> Other)> _partitions = [];

    /// <summary>
    /// Kills a node, as SIGKILL does: its code stops running, and nothing listens at its address. Callers that can reach its machine
    /// notice that at once. For a machine that vanishes, partition the node first. <see cref="StartAsync(string)"/> starts it again.
    /// </summary>
    /// <remarks>
    /// Operations that the node's code awaits never complete, not even with an exception. The cluster's disposal disposes its services.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The node isn't running.</exception>
    public Task KillAsync(string node)
    {
        var killed = Running(node);
        return _pump.DoAsync(() =>
        {
            killed.Clock!.Stop();
            Network.Halt(killed.Transport!);
            _detachedHosts.Add((killed.DetachHost(), killed.Transport!, killed.Clock));
        });
    }

    /// <summary>
    /// Pauses a node, as SIGSTOP does: its timers don't fire, and messages to it wait. Time continues for the other nodes. Calls in
    /// flight that can't move wait for the node, up to <c>RpcNet:Transport:PauseTimeout</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node isn't running, or is paused.</exception>
    public Task PauseAsync(string node) => StopClockAsync(node, isSuspended: false);

    /// <summary>
    /// Suspends a node's machine, like a closed laptop or a migrated virtual machine. Unlike with <see cref="PauseAsync"/>, the node's
    /// monotonic clock stops too: after <see cref="ResumeAsync"/> no timer is late, and only the time of day shows how long the suspension
    /// lasted.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node isn't running, or is paused.</exception>
    public Task SuspendAsync(string node) => StopClockAsync(node, isSuspended: true);

    /// <summary>Changes a node's time of day, as an administrator or NTP does. A negative change sets it back.</summary>
    /// <remarks>The node's monotonic clock and timers aren't affected, nor is the time of the other nodes.</remarks>
    /// <exception cref="InvalidOperationException">The node isn't running.</exception>
    public Task ChangeTimeOfDayAsync(string node, TimeSpan change)
    {
        var changed = Running(node);
        return _pump.DoAsync(() => changed.Clock!.ChangeTimeOfDay(change));
    }

    /// <summary>
    /// Resumes a paused or suspended node. Timers that came due meanwhile fire late, and the node reads the messages that waited.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node isn't paused.</exception>
    public Task ResumeAsync(string node)
    {
        var resumed = Running(node);
        if (!resumed.IsPaused)
        {
            throw new InvalidOperationException($"The node '{node}' isn't paused.");
        }

        return _pump.DoAsync(() =>
        {
            resumed.IsPaused = false;
            resumed.Clock!.Resume();
            Network.SetReading(resumed.Transport!, reading: true);
        });
    }

    /// <summary>Cuts all links between two groups of nodes, in both directions. Nodes that are started again later stay cut off.</summary>
    /// <remarks>
    /// Messages wait until <see cref="HealAsync"/>, or until their connection ends: for calls, after
    /// <c>RpcNet:Transport:PauseTimeout</c>.
    /// </remarks>
    /// <exception cref="ArgumentException">A name is unknown, or is in both groups.</exception>
    public Task PartitionAsync(IEnumerable<string> one, IEnumerable<string> other)
    {
        ArgumentNullException.ThrowIfNull(one);
        ArgumentNullException.ThrowIfNull(other);
        var groups = (One: one.Select(n => this[n].Name).ToHashSet(), Other: other.Select(n => this[n].Name).ToHashSet());
        if (groups.One.FirstOrDefault(groups.Other.Contains) is { } both)
        {
            throw new ArgumentException($"The node '{both}' is in both groups.", nameof(other));
        }

        return _pump.DoAsync(() =>
        {
            lock (_partitions)
            {
                _partitions.Add(groups);
            }

            foreach (var node in _nodes.Where(n => n.IsRunning && groups.One.Contains(n.Name)))
            {
                Separate(node.Name, node.Transport!);
            }
        });
    }

    /// <summary>Resets all connections of a node, as a firewall or a restarting proxy does. Clients dial again, and calls go on.</summary>
    /// <exception cref="InvalidOperationException">The node isn't running.</exception>
    public Task ResetConnectionsAsync(string node)
    {
        var reset = Running(node);
        return _pump.DoAsync(() => Network.ResetConnections(reset.Transport!));
    }

    /// <summary>Restores all links.</summary>
    public Task HealAsync()
    {
        Join();
        return _pump.DoAsync(() =>
        {
            lock (_partitions)
            {
                _partitions.Clear();
            }

            Network.HealAll();
        });
    }

    private Task StopClockAsync(string node, bool isSuspended)
    {
        var paused = Running(node);
        if (paused.IsPaused)
        {
            throw new InvalidOperationException($"The node '{node}' is paused.");
        }

        return _pump.DoAsync(() =>
        {
            paused.IsPaused = true;
            Action stop = isSuspended ? paused.Clock!.Suspend : paused.Clock!.Pause;
            stop();
            Network.SetReading(paused.Transport!, reading: false);
        });
    }

    /// <summary>Cuts a node off from the nodes on the other side of each partition.</summary>
    private void Separate(string name, InMemoryTransport transport)
    {
        HashSet<string> apart;
        lock (_partitions)
        {
            apart = [.. _partitions.SelectMany(p => p.One.Contains(name) ? p.Other : p.Other.Contains(name) ? p.One : [])];
        }

        foreach (var node in _nodes.Where(n => n.IsRunning && apart.Contains(n.Name)))
        {
            Network.Partition(transport, node.Transport!);
        }
    }
}
