using Microsoft.Extensions.Configuration;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Applications;

/// <summary>A day in the life of an application: deployments and accidents under load, then a look at what's left.</summary>
internal sealed class Day(Deployment deployment, Application application, Story story)
{
    /// <summary>Seconds after an accident in which its victim may still be finding back into the cluster.</summary>
    private const int Recovery = 8;

    private volatile bool _isOver;

    private IEnumerable<Replica> Workers => application.Tiers.Concat(application.Hubs).SelectMany(t => deployment.Of(t.Role));

    public async Task RunAsync(Random arrivals)
    {
        await application.StartAsync();
        var entry = application.Tiers[0];
        var channel = deployment.Channel(entry.Target, entry.Configure);
        var load = deployment.Cluster.RunAsync(() => LoadAsync(channel.CreateClient<IJobs>(entry.CallOptions), arrivals));
        try
        {
            for (var events = application.Draw(2, 3, 4); events > 0; events--)
            {
                await deployment.AdvanceAsync(application.Draw(0.1, 0.5, 1.5));
                var tier = application.Draw([.. application.Tiers, .. application.Hubs]);
                var operation = tier.IsSingle
                    ? UpgradeAsync
                    : application.Draw<Func<Tier, Task>>(UpgradeAsync, UpgradeAsync, ReplaceAsync, ReplaceAsync, ScaleAsync, DrainAsync, KillAsync, PauseAsync, CutOffAsync);
                await operation(tier);
            }
        }
        finally
        {
            _isOver = true;
        }

        await deployment.Cluster.AdvanceUntilAsync(load, TimeSpan.FromMinutes(2));
        await CheckSharesAsync(entry, channel);
        await application.Prices.CheckAsync(Workers.Where(w => !deployment.AgentRoles.Contains(w.Role)));
        await application.Singleton.CheckAsync();
        await StopAsync(channel);
        story.CheckCalls();
    }

    private async Task LoadAsync(IJobs client, Random random)
    {
        List<Task> calls = [];
        while (!_isOver)
        {
            var job = new Job((JobKind)random.Next(7), random.GetItems([0, 0, 20, 200, 1500], 1)[0], Throws: random.Next(20) == 0);
            calls.Add(story.CallAsync(deployment.Front, client, job, default));
            await Task.Delay(TimeSpan.FromMilliseconds(random.GetItems([0, 2, 100, 400], 1)[0]), deployment.Cluster.Time);
        }

        await Task.WhenAny(Task.WhenAll(calls));
    }

    private async Task UpgradeAsync(Tier tier)
    {
        foreach (var worker in deployment.Of(tier.Role))
        {
            story.Tell($"restart {worker.Name} with a new version");
            worker.IsUpgraded = true;
            await deployment.RestartAsync(worker);
        }
    }

    private async Task ReplaceAsync(Tier tier)
    {
        foreach (var worker in deployment.Of(tier.Role))
        {
            await application.AddWorkerAsync(tier);
            await RemoveAsync(worker);
        }
    }

    private Task ScaleAsync(Tier tier) => deployment.Of(tier.Role).Count > 2 ? RemoveAsync(AnyOf(tier)) : application.AddWorkerAsync(tier);

    private Task RemoveAsync(Replica worker)
    {
        story.Tell($"stop {worker.Name}");
        return deployment.RemoveAsync(worker);
    }

    private async Task DrainAsync(Tier tier)
    {
        var worker = AnyOf(deployment.AgentRoles.Contains(tier.Role) ? application.Hubs[0] : tier);
        foreach (var value in new[] { "true", null })
        {
            story.Tell($"set draining={value} on {worker.Name}");
            await deployment.Cluster.AdvanceUntilAsync(worker.Get<IClusterMembership>().SetTagAsync("draining", value).AsTask(), TimeSpan.FromSeconds(5));
            await deployment.AdvanceAsync(1);
        }
    }

    private Task KillAsync(Tier tier) => SufferAsync(tier, "kill", deployment.Cluster.KillAsync, deployment.Cluster.StartAsync);

    private Task PauseAsync(Tier tier) => SufferAsync(tier, "pause", deployment.Cluster.PauseAsync, deployment.Cluster.ResumeAsync);

    private Task CutOffAsync(Tier tier) => SufferAsync(
        tier,
        "cut off",
        victim => deployment.Cluster.PartitionAsync([victim], deployment.Replicas.Select(static r => r.Name).Where(n => n != victim)),
        _ => deployment.Cluster.HealAsync());

    private async Task SufferAsync(Tier tier, string accident, Func<string, Task> begin, Func<string, Task> end)
    {
        var (victim, seconds, from) = (AnyOf(tier), application.Draw(0.5, 3, 7), story.Now);
        story.Tell($"{accident} {victim.Name} for {seconds} s");
        await begin(victim.Name);
        await deployment.AdvanceAsync(seconds);
        await end(victim.Name);
        await deployment.AdvanceAsync(Recovery);
        story.AddAccident(victim, from);
    }

    private Replica AnyOf(Tier tier) => application.Draw([.. deployment.Of(tier.Role)]);

    /// <summary>A new address takes a lookup and a slow start, and an ejection may have to end. Calls use the newest method that all workers have.</summary>
    private async Task CheckSharesAsync(Tier tier, RpcChannel channel)
    {
        var workers = deployment.Of(tier.Role);
        if (tier.IsSingle || tier.Strategy == LoadBalancingStrategy.PeakEwma)
        {
            return;
        }

        // Shares are equal once the rollout is over.
        var configuration = (IConfigurationRoot)deployment.Front.Get<IConfiguration>();
        configuration["RpcNet:Canary:Tags"] = "";
        configuration["RpcNet:Canary:Percent"] = "";
        await deployment.Cluster.RunAsync(() => Task.Run(configuration.Reload));
        for (var round = 0; round < 6; round++)
        {
            var outcomes = await deployment.RepeatAsync(20 * workers.Count, _ => workers.TrueForAll(static w => w.IsUpgraded)
                ? channel.CreateClient<INewer>().CountAsync(JobCalls.Input()).AsTask()
                : channel.CreateClient<IJobs>().RunAsync(new Job()));
            story.Tell($"shares: {string.Join(", ", outcomes.CountBy(static o => o))}");
            if (workers.TrueForAll(w => outcomes.Count(o => o == w.Name) >= 10))
            {
                return;
            }

            await deployment.AdvanceAsync(tier.Target is TargetKind.Cluster or TargetKind.Director ? 8 : 14);
        }

        story.Check(false, "equal workers have unequal shares");
    }

    private async Task StopAsync(RpcChannel channel)
    {
        await deployment.AdvanceAsync(0.1);
        story.Check(channel.CallsInFlight == 0 && channel.Endpoints.All(static e => e.LocalInFlight == 0), "calls are still counted");
        await deployment.CloseChannelsAsync();
        foreach (var replica in Workers.Append(deployment.Front))
        {
            story.Check(replica.Running == 0 || story.WasVictim(replica), $"handlers still run at {replica.Name}");
            var known = deployment.AgentRoles.Contains(replica.Role) ? [] : replica.Get<WorkerRegistry>().Workers;
            story.Check(known.All(static w => w.LocalInFlight == 0), $"calls are still counted at {replica.Name}");
            await RemoveAsync(replica);
            story.Check(replica.Transport.Connections.All(static c => c.Closed.IsCompleted), $"{replica.Name} left connections open");
        }
    }
}
