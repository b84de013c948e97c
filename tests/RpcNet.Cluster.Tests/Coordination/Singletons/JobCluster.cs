using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

public enum Store
{
    Quorum,
    Outside,
}

/// <summary>One run of the job.</summary>
internal sealed record Run(string Member, ClusterLease Lease, double From, CancellationToken Token)
{
    /// <summary>When it returned, or its process was killed or paused.</summary>
    public double? To { get; set; }

    /// <summary>When its machine last woke from a suspension.</summary>
    public double? WokeAt { get; set; }
}

[RpcService("test.Who")]
public interface IWho
{
    [RpcMethod(Idempotent = true)]
    ValueTask<string> GetAsync(CancellationToken cancellationToken = default);
}

internal sealed class Who(IHostEnvironment environment) : IWho
{
    public ValueTask<string> GetAsync(CancellationToken cancellationToken) => new(environment.ApplicationName);
}

internal sealed class NightlyJob(JobCluster cluster, ClusterLease lease, IHostEnvironment environment, TimeProvider time) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var run = cluster.Begin(environment.ApplicationName, lease, stoppingToken);
        try
        {
            await cluster.Work(run, time);
        }
        finally
        {
            run.To ??= cluster.Members.Now;
        }
    }
}

/// <summary>Members that all have <see cref="NightlyJob"/>, and what ran where.</summary>
internal sealed class JobCluster(Store store, int seed = 1) : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _overlaps = new();
    private string? _preferred;
    private long _highestFence;

    public Members Members { get; } = new(seed);

    public MemoryLeaseStore Outside { get; } = new();

    public ConcurrentQueue<Run> Runs { get; } = new();

    public Func<Run, TimeProvider, Task> Work { get; set; } = static (run, time) => Task.Delay(Timeout.InfiniteTimeSpan, time, run.Token);

    public Action<HostApplicationBuilder>? Configure { get; set; }

    public int LeaseSeconds { get; init; } = 10;

    /// <summary>The StaticQuorum, with which the members run in Production. Null is Development without a setting.</summary>
    public int? Number { get; init; }

    /// <summary>Whether all members that remember the highest fencing number may be gone, while the clocks disagree.</summary>
    public bool MayForgetFence { get; set; }

    public string? Holder => Runs.LastOrDefault(static r => r.To is null)?.Member;

    /// <summary>Starts members, and waits until the job runs at one of them and all count for the quorum.</summary>
    public async Task<JobCluster> StartAsync(int count = 3, string? holder = null)
    {
        _preferred = holder;
        for (var i = 0; i < count; i++)
        {
            await AddAsync();
        }

        await Members.AdvanceUntilAsync(() => Holder is not null, Math.Max(10, LeaseSeconds) + 2);
        _preferred = null;
        foreach (var member in Members.Running)
        {
            await Members.DrainAsync(member, isDraining: false);
        }

        await Members.AdvanceAsync(Math.Max(10, LeaseSeconds) + 6 - Members.Now);
        Assert.Equal(holder ?? Holder, Holder);
        return this;
    }

    public Task<string> AddAsync() => Members.AddAsync((builder, rpc) =>
    {
        rpc.AddService<IWho, Who>().AddClusterSingleton<NightlyJob>(o => o.LeaseDuration = TimeSpan.FromSeconds(LeaseSeconds))
            .Services.AddSingleton(this);
        if (store == Store.Outside)
        {
            builder.Services.AddSingleton(p => Outside.Connect(builder.Environment.ApplicationName, p.GetRequiredService<TimeProvider>()));
        }

        if (_preferred is { } preferred && preferred != builder.Environment.ApplicationName)
        {
            builder.Configuration["RpcNet:Cluster:Tags:draining"] = "true";
        }

        Configure?.Invoke(builder);
    }, Number is null ? null : new() { Environment = "Production", Settings = { ["RpcNet:Cluster:StaticQuorum"] = $"{Number}" } });

    public Run Begin(string member, ClusterLease lease, CancellationToken token)
    {
        lock (Runs)
        {
            if (Runs.FirstOrDefault(r => r.To is null || (r.Lease.FencingNumber >= lease.FencingNumber && !MayForgetFence)) is { } other)
            {
                _overlaps.Enqueue($"At {Members.Now:0.000}, {member} began with {lease.FencingNumber}, against {other.Member} with {other.Lease.FencingNumber}");
            }

            var run = new Run(member, lease, Members.Now, token);
            Runs.Enqueue(run);
            _highestFence = lease.FencingNumber;
            return run;
        }
    }

    /// <summary>Work that writes to a fenced database. The database must never refuse it.</summary>
    public async Task WriteAsync(Run run, TimeProvider time)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(0.5), time, run.Token);
            if (run.Lease.IsHeld)
            {
                run.To = run.WokeAt is null ? run.To : null;
                if (run.Lease.FencingNumber != _highestFence)
                {
                    _overlaps.Enqueue($"At {Members.Now:0.000}, {run.Member} wrote with {run.Lease.FencingNumber}, after {_highestFence}");
                }
            }
        }
    }

    public Task SuspendAsync(string member)
    {
        Runs.LastOrDefault(r => r.Member == member)?.To ??= Members.Now;
        return Members.Cluster.SuspendAsync(member);
    }

    public Task WakeAsync(string member)
    {
        Runs.LastOrDefault(r => r.Member == member)?.WokeAt = Members.Now;
        return Members.Cluster.ResumeAsync(member);
    }

    public Task KillAsync(string member)
    {
        Runs.LastOrDefault(r => r.Member == member)?.To ??= Members.Now;
        return Members.Cluster.KillAsync(member);
    }

    /// <summary>A paused job does nothing, so it overlaps only if it believes in its lease afterwards.</summary>
    public async Task PauseAsync(string member, double seconds)
    {
        var run = Runs.LastOrDefault(r => r.Member == member && r.To is null);
        run?.To = Members.Now;
        await Members.Cluster.PauseAsync(member);
        await Members.AdvanceAsync(seconds);
        if (run is { Lease.IsHeld: true })
        {
            Assert.True(Holder is null, $"{member} wakes with its lease, but {Holder} runs the job.\n{Members.Story}");
            run.To = null;
        }

        await Members.Cluster.ResumeAsync(member);
    }

    public Task MovesAwayAsync(string from, double seconds) => Members.AdvanceUntilAsync(() => Holder is { } holder && holder != from, seconds);

    public void AssertNoOverlap() => Assert.True(_overlaps.IsEmpty, $"{string.Join('\n', _overlaps)}\n{Members.Story}");

    public ValueTask DisposeAsync() => Members.DisposeAsync();
}
