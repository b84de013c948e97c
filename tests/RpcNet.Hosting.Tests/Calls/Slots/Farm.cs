using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Workers with slots, and processes that call them according to a plan. Times are milliseconds.</summary>
internal sealed class Farm : IAsyncDisposable
{
    private const string CanaryHeader = "x-canary";

    private static readonly JobKind[] Kinds = Enum.GetValues<JobKind>();

    private readonly Deployment _deployment;
    private long _origin;
    private int _planned;

    private Farm(FarmOptions options)
    {
        Options = options;
        _deployment = new Deployment(options.Seed)
        {
            AgentRoles = options.Target == TargetKind.Agents ? [Deployment.Role] : [],
            OnJob = (worker, job, _) =>
            {
                Starts.Enqueue(new Start(job, worker.Name, Now, worker.Running));
                return Task.CompletedTask;
            },
        };
    }

    public FarmOptions Options { get; }

    public RpcTestCluster Cluster => _deployment.Cluster;

    public List<Replica> Workers { get; } = [];

    public List<Replica> Processes { get; } = [];

    /// <summary>Each calling process's channel to the workers.</summary>
    public List<RpcChannel> Channels { get; } = [];

    public ConcurrentQueue<Start> Starts { get; } = new();

    /// <summary>The warnings of workers and callers.</summary>
    public WarningLog Warnings { get; } = new();

    /// <summary>The time since the start or the last <see cref="Reset"/>.</summary>
    public double Now => Cluster.Time.GetElapsedTime(_origin).TotalMilliseconds;

    /// <summary>The waiting calls that the running workers report.</summary>
    public int Waiting => Workers
        .Where(static w => w.Node.IsRunning)
        .Sum(static w => w.Get<RpcServer>().Services.Methods.Sum(static m => m.Load.Waiting));

    public static async Task<Farm> StartAsync(FarmOptions options, Action<HostApplicationBuilder>? configureCaller = null)
    {
        var farm = new Farm(options);
        var hops = options.Target == TargetKind.Agents ? 4 : 2;
        farm.Cluster.Network.Conditions = new LinkConditions { Latency = TimeSpan.FromMilliseconds(options.RoundTrip) / hops };
        await farm._deployment.StartAsync(farm._deployment.Front);
        for (var i = 1; i <= options.Workers; i++)
        {
            await farm.AddWorkerAsync(isCanary: options.HasCanary && i == options.Workers);
        }

        for (var i = 0; i < options.Processes; i++)
        {
            await farm.AddProcessAsync(configureCaller);
        }

        await farm.AdvanceAsync(2000);
        farm.Reset();
        return farm;
    }

    public static void Report(string figure) => TestContext.Current.TestOutputHelper!.WriteLine(figure);

    /// <summary>Sets the time to zero, and forgets the handlers that have started.</summary>
    public void Reset()
    {
        _origin = Cluster.Time.GetTimestamp();
        Starts.Clear();
    }

    /// <summary>Plans a call. Calls take turns with the processes, the keys and, by default, the kinds of job.</summary>
    public Arrival Plan(double at, int length, JobKind? kind = null)
    {
        var id = _planned++;
        return new Arrival(new Job(kind ?? Kinds[id % Kinds.Length], length, id), at)
        {
            Process = id % Options.Processes,
            Tenant = Options.Callers == Callers.TenantPerCall ? $"tenant-{id}" : null,
            Key = Options.Keys > 0 ? $"key-{id % Options.Keys}" : null,
        };
    }

    /// <summary>Plans calls that begin now and follow each other at an interval.</summary>
    public List<Arrival> PlanMany(int count, int length, JobKind? kind = null, double interval = 0) =>
        [.. Enumerable.Range(0, count).Select(i => Plan(Now + (i * interval), length, kind))];

    public IJobs ClientFor(Arrival call)
    {
        var metadata = new RpcMetadata();
        if (call.Tenant is not null)
        {
            metadata.Add("tenant", call.Tenant);
        }

        if (Options.HasCanary)
        {
            metadata.Add(CanaryHeader, $"{call.IsForCanary}");
        }

        return Channels[call.Process].CreateClient<IJobs>().WithCallOptions(new()
        {
            AffinityKey = call.Key,
            Timeout = call.Cancels ? null : TimeSpan.FromMilliseconds(call.Patience),
            WaitForReady = Options.WaitsForReady,
        }).WithMetadata(metadata);
    }

    /// <summary>Makes the calls while the test advances the time.</summary>
    public Task<Outcome[]> SendAsync(IEnumerable<Arrival> calls) =>
        Cluster.RunAsync(() => Task.WhenAll(calls.Select(CallAsync)));

    /// <summary>Makes the calls, and advances the time until they have ended.</summary>
    public Task<Outcome[]> RunAsync(IEnumerable<Arrival> calls) => FinishAsync(SendAsync(calls));

    public async Task<T> FinishAsync<T>(Task<T> task)
    {
        await Cluster.AdvanceUntilAsync(task, TimeSpan.FromMinutes(20));
        return await task;
    }

    public Task AdvanceAsync(double milliseconds) => Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(milliseconds));

    public Task AdvanceToAsync(double time) => AdvanceAsync(Math.Max(0, time - Now));

    public Task EndAsync(string worker, bool isKilled) => isKilled ? Cluster.KillAsync(worker) : Cluster.StopAsync(worker);

    public Task StartAgainAsync(string worker)
    {
        // The handlers of a killed worker never return.
        Workers.Single(w => w.Name == worker).Running = 0;
        return Cluster.StartAsync(worker);
    }

    /// <summary>Checks what must hold after all calls have ended, whatever happened to them.</summary>
    public async Task AssertInvariantsAsync()
    {
        await AdvanceAsync(1000);
        Assert.DoesNotContain(Starts, start => start.Running > Options.Slots);
        var runs = Starts.Where(static s => !s.Job.IsIdempotent).CountBy(static s => s.Job);
        Assert.DoesNotContain(runs, static job => job.Value > 1);
        Assert.True(Waiting == 0, $"The workers still report {Waiting} waiting calls.");
    }

    public async ValueTask DisposeAsync()
    {
        var closed = Cluster.RunAsync(() => Task.WhenAll(Channels.Select(static c => c.DisposeAsync().AsTask())));
        await Cluster.AdvanceUntilAsync(closed, TimeSpan.FromMinutes(1));
        await _deployment.DisposeAsync();
    }

    private async Task<Outcome> CallAsync(Arrival call)
    {
        // With its own clock, a paused process makes no calls.
        var time = Processes[call.Process].Get<TimeProvider>();
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, call.At - Now)), time);
        using var user = call.Cancels ? new CancellationTokenSource(TimeSpan.FromMilliseconds(call.Patience), time) : null;
        try
        {
            await ClientFor(call).RunAsync(call.Job, user?.Token ?? default);
            return new Outcome(call, Now, null);
        }
        catch (Exception e) when (e is RpcFaultException or OperationCanceledException)
        {
            return new Outcome(call, Now, e);
        }
    }

    private async Task AddWorkerAsync(bool isCanary)
    {
        var worker = _deployment.Add(Deployment.Role);
        worker.IsUpgraded = true;
        worker.Before = builder =>
        {
            builder.Configuration["RpcNet:Cluster:Tags:version"] = isCanary ? "2" : "1";
            if (Options.HasOwnBudgets)
            {
                builder.Configuration["RpcNet:MemoryBudgetBytes"] = "64MB";
            }

            builder.Logging.AddProvider(Warnings);
        };
        SlotTests.Limit(Options.Slots, Options.MaxWaiting)(worker);
        Workers.Add(await _deployment.StartAsync(worker));
    }

    private async Task AddProcessAsync(Action<HostApplicationBuilder>? configure)
    {
        var process = _deployment.Add("caller");
        process.After = configure;
        process.Before = builder =>
        {
            builder.Logging.AddProvider(Warnings);
            if (Options.HasCanary)
            {
                builder.Configuration["RpcNet:Canary:Tags"] = "version=2";
                builder.Configuration["RpcNet:Canary:Percent"] = $"{100 / Options.Workers}";
                builder.Configuration["RpcNet:Canary:Header"] = CanaryHeader;
            }
        };
        Processes.Add(await _deployment.StartAsync(process));
        Channels.Add(process.Get<IRpcChannelFactory>().Create(_deployment.Target(Options.Target), client =>
        {
            if (Options.Keys > 0)
            {
                client.Balancing = new() { Strategy = LoadBalancingStrategy.StickyKeys };
            }
        }));
    }

    /// <summary>A handler's start. Running counts the worker's handlers, including this one.</summary>
    public sealed record Start(Job Job, string Worker, double At, int Running);
}
