using System.Collections.Frozen;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Balancing;
using RpcNet.Resolvers;

namespace RpcNet.ClusterBenchmarks.Balancing;

/// <summary>What one strategy made of one workload, after the warm-up.</summary>
internal sealed record Result(
    string Workload, string Strategy, int Calls, int Failed, double[] Shares, double OddShare, double P50, double P99, double P999, int MaxQueue);

/// <summary>
/// Discrete events in virtual time around the product's own balancing: clients with a pool of endpoints each send a Poisson stream
/// of calls to ten workers that queue first come, first served, and hear each worker's load every 50 ms.
/// </summary>
internal sealed class Simulation
{
    private const double ReportInterval = 0.050;

    private readonly Workload _workload;
    private readonly int _clients;
    private readonly VirtualTime _time = new();
    private readonly Random _random;
    private readonly PriorityQueue<Action, long> _events = new();
    private readonly SimWorker[] _workers;
    private readonly List<double> _latencies = [];
    private readonly Dictionary<long, double> _pending = [];
    private readonly int[] _counts = new int[Workload.Workers];
    private readonly double _seconds;
    private readonly double _warmUp;
    private long _lastCall;
    private int _failed;
    private int _maxQueue;

    public Simulation(Workload workload, int clients, double warmUp, double seconds, int seed)
    {
        _clients = clients;
        _workload = workload;
        _warmUp = warmUp;
        _seconds = seconds;
        _random = new Random(seed);
        _workers = [.. Enumerable.Range(0, Workload.Workers).Select(i => new SimWorker(workload.Places(i)))];
    }

    private double Now => TimeSpan.FromTicks(_time.GetTimestamp()).TotalSeconds;

    /// <param name="strategy">Who chooses; without reports each client knows of its own calls only.</param>
    public async Task<Result> RunAsync(Strategy strategy)
    {
        var pools = new List<EndpointPool>();
        for (var i = 0; i < _clients; i++)
        {
            var options = new RpcBalancingOptions { MaxCallsPerServer = 1_000_000 };
            strategy.Configure(options);
            var pool = new EndpointPool(
                "the simulation", options, _time, new RandomSource(100 + (ulong)i), NullLogger.Instance, localZone: static () => "a");
            pool.Apply([.. Enumerable.Range(0, Workload.Workers).Select(Describe)]);
            pools.Add(pool);
            Arrive(pool.CreateSelector("the simulation"));
            if (strategy.HearsReports)
            {
                After(ReportInterval, () => Report(pool));
            }
        }

        var end = TimeSpan.FromSeconds(_warmUp + _seconds).Ticks;
        while (_events.TryPeek(out _, out var at) && at <= end)
        {
            var due = _events.Dequeue();
            _time.MoveTo(at);
            due();
        }

        foreach (var pool in pools)
        {
            await pool.DisposeAsync();
        }

        // A call still waiting at the end would vanish from the percentiles of a strategy that starves it.
        _latencies.AddRange(_pending.Values.Select(started => _warmUp + _seconds - started));
        _latencies.Sort();
        var total = Math.Max(1, _counts.Sum());
        var shares = Array.ConvertAll(_counts, c => (double)c / total);
        return new Result(
            _workload.Name, strategy.Name, total, _failed, shares, _workload.HasOdd ? shares[Workload.Odd] : double.NaN,
            Percentile(0.5), Percentile(0.99), Percentile(0.999), _maxQueue);
    }

    private ResolvedEndpoint Describe(int worker) => new($"w{worker}", new IPEndPoint(IPAddress.Loopback, 1000 + worker))
    {
        Tags = new Dictionary<string, string>
        {
            ["zone"] = worker % 2 == 0 ? "a" : "b",
            ["capacity"] = _workload.HasCapacities ? $"{Workload.Capacity(worker)}" : "1",
        }.ToFrozenDictionary(),
    };

    private void After(double seconds, Action action) =>
        _events.Enqueue(action, _time.GetTimestamp() + TimeSpan.FromSeconds(seconds).Ticks);

    private void Arrive(EndpointSelector selector) =>
        After(-Math.Log(1 - _random.NextDouble()) * _clients / _workload.CallsPerSecond, () =>
        {
            Call(selector);
            Arrive(selector);
        });

    private void Report(EndpointPool pool)
    {
        for (var i = 0; i < _workers.Length; i++)
        {
            pool.ApplyReport(pool.Find($"w{i}")!, new ServerLoad(_workers[i].InFlight, Capacity: 0, ResolvedState.Ready));
        }

        After(ReportInterval, () => Report(pool));
    }

    private void Call(EndpointSelector selector)
    {
        var user = $"user-{_random.Next(10_000)}";
        if (!selector.TrySelect(selector.Route(Strategy.KeyFor(selector, user)), [], out var endpoint))
        {
            throw selector.CreateFault([]);
        }

        var index = endpoint.Address.Port - 1000;
        var started = Now;
        var counts = started >= _warmUp;
        var id = ++_lastCall;
        if (counts)
        {
            _counts[index]++;
            _pending[id] = started;
        }

        var fails = _random.NextDouble() < _workload.FailureShare(index);
        var worker = _workers[index];
        worker.Enter(fails ? 0.001 : _workload.Service(_random, index), After, () =>
        {
            var elapsed = Now - started;
            selector.Health.Record(endpoint, kind: this, TimeSpan.FromSeconds(elapsed), fails ? CallOutcome.Error : CallOutcome.Answered);
            endpoint.Leave();
            if (_pending.Remove(id))
            {
                _latencies.Add(elapsed);
                _failed += fails ? 1 : 0;
            }
        });
        if (counts)
        {
            _maxQueue = Math.Max(_maxQueue, worker.Queued);
        }
    }

    private double Percentile(double share) => _latencies.Count == 0 ? double.NaN : _latencies[(int)(share * (_latencies.Count - 1))] * 1000;

    private sealed class SimWorker(int places)
    {
        private readonly Queue<Action> _queue = new();
        private int _running;

        public int InFlight => _running + _queue.Count;

        public int Queued => _queue.Count;

        public void Enter(double service, Action<double, Action> after, Action done)
        {
            _queue.Enqueue(() => after(service, () =>
            {
                done();
                _running--;
                StartNext();
            }));
            StartNext();
        }

        private void StartNext()
        {
            if (_running < places && _queue.TryDequeue(out var start))
            {
                _running++;
                start();
            }
        }
    }
}
