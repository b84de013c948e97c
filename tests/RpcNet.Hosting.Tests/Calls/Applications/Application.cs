using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Applications;

/// <summary>A role of workers, and how the role before it calls them.</summary>
internal sealed record Tier(string Role, TargetKind Target, int Workers, LoadBalancingStrategy Strategy, int Connections, bool Hedges, bool HasFilter)
{
    /// <summary>One server that restarts in place, for which callers wait.</summary>
    internal bool IsSingle => Target is TargetKind.Address or TargetKind.Name;

    internal RpcCallOptions CallOptions =>
        new() { WaitForReady = IsSingle, AffinityKey = Strategy == LoadBalancingStrategy.StickyKeys ? Role : null };

    public void Configure(RpcClientOptions options)
    {
        options.Connections = Connections;
        options.Balancing = Strategy == default ? null : new() { Strategy = Strategy };
        options.Retries.HedgingDelay = Hedges ? TimeSpan.FromSeconds(1) : null;
        if (HasFilter)
        {
            options.AddFilter(new RpcInlineFilter(static (context, next) => next(context)));
        }
    }
}

/// <summary>An application drawn from a seed: a chain of roles, each of which calls the next from its handlers and its hosted services.</summary>
internal sealed class Application
{
    private readonly Deployment _deployment;
    private readonly Story _story;
    private readonly Random _random;
    private readonly int? _canaryPercent;
    private readonly ConcurrentDictionary<Replica, bool> _hasDatabase = new();

    public Application(Deployment deployment, Story story, Random random)
    {
        (_deployment, _story, _random) = (deployment, story, random);
        LoadBalancingStrategy[] strategies = [default, default, .. Enum.GetValues<LoadBalancingStrategy>()];
        Tiers = [.. new[] { Deployment.Role, "stock", "store" }.Take(Draw(1, 1, 2, 2, 2, 3)).Select(role => new Tier(
            role, Draw([TargetKind.Cluster, .. Enum.GetValues<TargetKind>()]), Draw(2, 2, 3), Draw(strategies), Draw(1, 1, 2), Draw(false, false, true), Draw(false, true)))];

        // Only members call agents and other members by their tags, so agents end the chain.
        Tiers = Tiers.FindIndex(static t => t.Target == TargetKind.Agents) is >= 0 and var last ? Tiers[..(last + 1)] : Tiers;
        deployment.AgentRoles = Tiers[^1].Target == TargetKind.Agents ? [Tiers[^1].Role] : [];
        Hubs = deployment.AgentRoles is [] ? [] : [Tiers[^1] with { Role = Deployment.Hub, Workers = 2 }];
        (Singleton, Prices) = (new SingletonRuns(deployment, story), new CachedPrices(deployment, story));
        deployment.AfterJob = CallNextAsync;
        deployment.Front.After = builder => builder.Logging.AddProvider(story.LogOf(deployment.Front));
        deployment.Front.Before = AddCanary;
        _canaryPercent = Draw<int?>(null, null, null, 0, 30, 100);
        story.Tell($"canary: {_canaryPercent} %");
    }

    public List<Tier> Tiers { get; }

    /// <summary>The members that hold the agents, if there are agents.</summary>
    public List<Tier> Hubs { get; }

    public SingletonRuns Singleton { get; }

    public CachedPrices Prices { get; }

    public T Draw<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    public async Task StartAsync()
    {
        await _deployment.StartAsync(_deployment.Front);
        foreach (var tier in Tiers.Concat(Hubs).Reverse())
        {
            _story.Tell(tier.ToString());
            for (var i = 0; i < (tier.IsSingle ? 1 : tier.Workers); i++)
            {
                await AddWorkerAsync(tier);
            }

            // A host doesn't wait for its seed, so a role exists only a moment after its first start.
            await _deployment.AdvanceAsync(0.1);
        }
    }

    public Task<Replica> AddWorkerAsync(Tier tier)
    {
        var worker = _deployment.Add(tier.Role);
        var migration = TimeSpan.FromMilliseconds(Draw(0, 0, 300, 2000));
        var job = new Job(Draw(Enum.GetValues<JobKind>()));
        Register(builder => builder.Logging.AddProvider(_story.LogOf(worker)));
        Register(builder => builder.Services.AddSingleton<IHostedService>(services => new Service(async isStarting =>
        {
            _hasDatabase[worker] = false;
            await Task.Delay(isStarting ? migration : migration / 10, services.GetRequiredService<TimeProvider>());
            _hasDatabase[worker] = isStarting;
        })));
        var version = Draw("1", "1", "2");
        Register(builder => builder.Configuration["RpcNet:Cluster:Tags:version"] = version);
        Register(AddCanary);
        if (!_deployment.AgentRoles.Contains(tier.Role))
        {
            Register(Singleton.AddTo);
            Register(Prices.AddTo);
        }

        if (NextOf(worker) is { } next)
        {
            Register(builder => builder.Services.AddRpcClient<IJobs>(_deployment.Target(next.Target, next.Role), "next").Configure(next.Configure));
            Register(builder => builder.Services.AddSingleton<IHostedService>(services =>
                new Service(_ => Task.WhenAny(_story.CallAsync(worker, ClientOf(services, next), job, default)))));
        }

        _story.Tell($"start {worker.Name}, with a migration of {migration.TotalSeconds} s");
        return _deployment.StartAsync(worker);

        void Register(Action<HostApplicationBuilder> line) => _ = _random.Next(4) switch
        {
            0 => worker.Before = line + worker.Before,
            1 => worker.Before += line,
            2 => worker.After = line + worker.After,
            _ => worker.After += line,
        };
    }

    private static IJobs ClientOf(IServiceProvider services, Tier tier) => services.GetRequiredKeyedService<IJobs>("next").WithCallOptions(tier.CallOptions);

    private void AddCanary(HostApplicationBuilder builder)
    {
        builder.Configuration["RpcNet:Canary:Tags"] = _canaryPercent is null ? "" : "version=2";
        builder.Configuration["RpcNet:Canary:Percent"] = $"{_canaryPercent}";
    }

    private Tier? NextOf(Replica worker) => Tiers.SkipWhile(t => t.Role != worker.Role).ElementAtOrDefault(1);

    private async Task CallNextAsync(Replica worker, Job job, CancellationToken token)
    {
        _story.Check(_hasDatabase[worker], $"{worker.Name} handled a call before its migration or after its services had stopped");
        if (job.Id != 0 && NextOf(worker) is { } next)
        {
            await _story.CallAsync(worker, ClientOf(new RpcContextAccessor().Context!.Services!, next), job with { Milliseconds = job.Milliseconds / 4 }, token);
        }
    }

    private sealed class Service(Func<bool, Task> run) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => run(true);

        public Task StopAsync(CancellationToken cancellationToken) => run(false);
    }
}
