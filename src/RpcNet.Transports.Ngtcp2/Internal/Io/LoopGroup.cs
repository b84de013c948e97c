using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// The I/O threads of a listener, or of a transport's outgoing connections. It starts and ends the threads, and moves shards between
/// them. Unless the options state a number of threads, a <see cref="LoopBalancer"/> decides when. Any thread.
/// </summary>
/// <remarks>A loop may take the group's lock while it holds its own. The group never waits for a loop's lock.</remarks>
internal sealed class LoopGroup
{
    private static readonly TimeSpan GatherInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<Shard> _shards = [];
    private readonly List<EndpointLoop> _loops = [];

    // Loops that end once their shards have left.
    private readonly List<EndpointLoop> _retiring = [];
    private readonly string _name;
    private readonly Ngtcp2TransportOptions _options;
    private readonly ILogger _logger;
    private readonly PortSockets? _port;
    private readonly Action? _onCrowded;
    private bool _isStopped;

    /// <param name="name">What the threads serve, for their names.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="logger">The logger of the engine.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="port">A listener's sockets, which the group then owns; null for outgoing connections.</param>
    public LoopGroup(string name, Ngtcp2TransportOptions options, ILogger logger, TimeProvider timeProvider, PortSockets? port = null)
    {
        _name = name;
        _options = options;
        _logger = logger;
        _port = port;
        Clock = new LoopClock(timeProvider);
        if (options.FollowsLoad && options.Balances)
        {
            _onCrowded = new LoopBalancer(this, logger).Start;
        }
    }

    public LoopClock Clock { get; }

    public int MaxThreads => _options.MaxIoThreads;

    /// <summary>The number of loops, including those that are about to end.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _loops.Count + _retiring.Count;
            }
        }
    }

    /// <summary>The sum of <see cref="LoopLoad.BusyTime"/> of the current loops.</summary>
    public double BusyTime
    {
        get
        {
            lock (_gate)
            {
                return _loops.Sum(static loop => (double)loop.Load.BusyTime);
            }
        }
    }

    /// <summary>Creates a shard on the loop with the fewest shards. A stated number of threads is reached with the first shards.</summary>
    public T Add<T>(Func<EndpointLoop, T> create)
        where T : Shard
    {
        lock (_gate)
        {
            if (_loops.Count < Math.Max(1, _options.IoThreads) && _loops.TrueForAll(static loop => loop.ShardCount > 0))
            {
                StartLoop();
            }

            var shard = create(_loops.MinBy(static loop => loop.ShardCount)!);
            _shards.Add(shard);
            shard.Loop.ShardCount++;
            return shard;
        }
    }

    /// <summary>Forgets a shard without connections. Returns the number of shards that are left. The shard's I/O thread.</summary>
    public int Remove(Shard shard)
    {
        lock (_gate)
        {
            _shards.Remove(shard);
            shard.Destination = null;
            shard.Loop.ShardCount--;
            return _shards.Count;
        }
    }

    /// <summary>Returns the shards in the order of their creation, and the index of each shard's thread.</summary>
    public (Shard[] Shards, int[] Threads) GetPlacement()
    {
        lock (_gate)
        {
            return ([.. _shards], [.. _shards.Select(shard => _loops.IndexOf(shard.Destination!))]);
        }
    }

    /// <summary>Moves the shards of <see cref="GetPlacement"/>, and starts their threads. Not during <see cref="GatherAsync"/>.</summary>
    /// <exception cref="TransportException">The system has refused a descriptor, or can't steer packets. No shard has moved.</exception>
    public void Place(Shard[] shards, int[] threads)
    {
        // One thread at a time, since starting it takes a while and new connections need the lock.
        var last = threads.DefaultIfEmpty().Max();
        for (var index = 1; index <= last; index++)
        {
            lock (_gate)
            {
                if (!_isStopped && _loops.Count == index)
                {
                    StartLoop();
                }
            }
        }

        lock (_gate)
        {
            if (_isStopped)
            {
                return;
            }

            if (_port?.TrySteer(threads) == false)
            {
                throw PortSockets.SteeringFailed();
            }

            for (var i = 0; i < shards.Length; i++)
            {
                Send(shards[i], _loops[threads[i]]);
            }
        }
    }

    /// <summary>Moves all shards to the first thread, and waits until the other threads have ended.</summary>
    public async Task GatherAsync()
    {
        // It asks again, because a loop without memory drops a move.
        while (TryGather() is { } ended)
        {
            await ended.WaitAsync(GatherInterval, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the threads, which must have no connections left. It needs no memory.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            _port?.Dispose();
            foreach (var loop in _loops)
            {
                loop.WakeNow();
            }
        }
    }

    /// <summary>After <see cref="Stop"/>, waits until the sockets are closed.</summary>
    public Task WaitForEndAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(_loops.Concat(_retiring).Select(static loop => loop.Ended));
        }
    }

    /// <summary>Returns null once one thread is left, and otherwise the end of the other threads.</summary>
    private Task? TryGather()
    {
        lock (_gate)
        {
            if (_isStopped)
            {
                return null;
            }

            _retiring.RemoveAll(static loop => loop.Ended.IsCompleted);
            if (Count == 1)
            {
                _port?.EndSharing();
                return null;
            }

            // If this fails, the other threads forward their packets until they end.
            _port?.TrySteer([0]);
            _shards.ForEach(shard => Send(shard, _loops[0]));
            _retiring.AddRange(_loops[1..]);
            _loops.RemoveRange(1, _loops.Count - 1);
            foreach (var loop in _retiring)
            {
                loop.WakeNow();
            }

            return Task.WhenAll(_retiring.Select(static loop => loop.Ended));
        }
    }

    private void StartLoop()
    {
        _loops.EnsureCapacity(_loops.Count + 1);

        // The number comes first, because the kernel keeps only 15 characters.
        var name = _loops.Count == 0 ? $"ngtcp2 {_name}" : $"ngtcp2 #{_loops.Count + 1} {_name}";
        var chunks = new ChunkPool(sharers: _loops.Count == 0 ? 1 : MaxThreads);
        var loop = new EndpointLoop(name, _options, _logger, Clock, MayEnd) { Chunks = chunks, OnCrowded = _onCrowded };
        try
        {
            loop.Start(_port?.Open());
        }
        catch
        {
            loop.Discard();
            throw;
        }

        _loops.Add(loop);
    }

    private void Send(Shard shard, EndpointLoop destination)
    {
        if (shard.Destination is null)
        {
            return;
        }

        shard.Destination = destination;
        if (shard.Loop != destination)
        {
            shard.Post(() => Move(shard));
        }
    }

    // On the shard's I/O thread. It reads the latest destination, so the order of moves doesn't matter.
    private void Move(Shard shard)
    {
        var origin = shard.Loop;
        origin.FlushCompletions();
        lock (_gate)
        {
            if (!_isStopped && !ProcessExit.IsExiting && shard.Destination is { } destination && destination != origin)
            {
                origin.HandOver(shard, destination);
                origin.ShardCount--;
                destination.ShardCount++;
            }
        }
    }

    private bool MayEnd(EndpointLoop loop)
    {
        lock (_gate)
        {
            return _isStopped || (loop.ShardCount == 0 && _retiring.Contains(loop));
        }
    }
}
