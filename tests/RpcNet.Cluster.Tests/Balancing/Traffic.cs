using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Balancing;
using RpcNet.Resolvers;

namespace RpcNet.Cluster.Tests.Balancing;

/// <summary>Callers and workers as events on one thread, with the real selection and ejection.</summary>
internal sealed class Traffic
{
    private const double RoundTrip = 0.004;

    private readonly FakeTimeProvider _time = new();
    private readonly PriorityQueue<Action, (double Time, int Order)> _events = new();
    private readonly List<EndpointSelector> _callers = [];
    private int _order;

    public Traffic(
        int seed, LoadBalancingStrategy strategy = LoadBalancingStrategy.LeastConnections, int callers = 1, int workers = 3,
        int failuresBeforeEjection = 5)
    {
        Random = new Random(seed);
        Received = new int[workers];
        Running = new int[workers];
        for (var i = 0; i < callers; i++)
        {
            var options = new RpcBalancingOptions { Strategy = strategy, FailuresBeforeEjection = failuresBeforeEjection };
            var pool = new EndpointPool("test", options, _time, new RandomSource((ulong)Random.Next()), NullLogger.Instance);
            pool.Apply([.. Enumerable.Range(0, workers).Select(static w => new ResolvedEndpoint($"{w}", new(IPAddress.Loopback, w)))]);
            pool.StateChanged += change =>
                Ejections.AddRange(change.State == RpcEndpointState.Ejected ? [$"{Now:0.0} s: {change.Reason}"] : []);
            _callers.Add(pool.CreateSelector("test"));
        }
    }

    public Random Random { get; }

    /// <summary>How a worker ends its next call, and after how long.</summary>
    public Func<int, (CallOutcome Outcome, double Seconds)> Serve { get; set; } = null!;

    /// <summary>Whether a call that didn't run goes to the next worker.</summary>
    public bool FailsOver { get; init; }

    public double Now { get; private set; }

    public int[] Received { get; }

    public int[] Running { get; }

    public int Failures { get; private set; }

    public List<string> Ejections { get; } = [];

    /// <summary>The ejections that are in force.</summary>
    public int Ejected => _callers.Sum(static caller => caller.Endpoints.Count(static e => e.State == RpcEndpointState.Ejected));

    /// <summary>Makes calls that arrive at random, whether or not the earlier ones have ended.</summary>
    public void Offer(int calls, double perSecond)
    {
        var due = 0.0;
        for (var i = 0; i < calls; i++)
        {
            due -= Math.Log(1 - Random.NextDouble()) / perSecond;
            After(due, () => Call(then: null));
        }

        Run();
    }

    /// <summary>Makes calls, each as soon as another has ended.</summary>
    public void Repeat(int calls, int concurrency)
    {
        for (var i = 0; i < concurrency; i++)
        {
            After(0, Next);
        }

        Run();

        void Next()
        {
            if (calls > 0)
            {
                calls--;
                Call(Next);
            }
        }
    }

    private void After(double seconds, Action action) => _events.Enqueue(action, (Now + seconds, _order++));

    private void Run()
    {
        Array.Clear(Received);
        Failures = 0;
        while (_events.TryDequeue(out var action, out var due))
        {
            _time.Advance(TimeSpan.FromSeconds(due.Time - Now));
            Now = due.Time;
            action();
        }
    }

    private void Call(Action? then) => Attempt(_callers[Random.Next(_callers.Count)], tried: [], then);

    private void Attempt(EndpointSelector caller, RpcEndpoint[] tried, Action? then)
    {
        Assert.True(caller.TrySelect(default, tried, out var endpoint, kind: this));
        var worker = endpoint.Address.Port;
        Received[worker]++;
        var (outcome, seconds) = Serve(worker);
        Running[worker]++;
        After(seconds, () => Running[worker]--);
        After(seconds + RoundTrip, () =>
        {
            caller.Health.Record(endpoint, kind: this, TimeSpan.FromSeconds(seconds + RoundTrip), outcome);
            endpoint.Leave();
            if (FailsOver && outcome is CallOutcome.Busy or CallOutcome.Unreachable && tried.Length + 1 < Received.Length)
            {
                Attempt(caller, [.. tried, endpoint], then);
                return;
            }

            Failures += outcome == CallOutcome.Answered ? 0 : 1;
            then?.Invoke();
        });
    }
}
