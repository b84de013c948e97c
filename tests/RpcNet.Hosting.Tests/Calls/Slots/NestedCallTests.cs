using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A handler that waits for room that it takes itself causes a warning or an error that names the limit.</summary>
[Tier(Tier.CI)]
public sealed class NestedCallTests
{
    private const string SlotsOfAll = "ConcurrencyLimits:tests.calls.Jobs/*:MaxCalls";
    private const string SlotsOfWrite = "ConcurrencyLimits:tests.calls.Jobs/Write:MaxCalls";

    private readonly WarningLog _log = new();

    /// <param name="chain">Each call's handler makes the next call.</param>
    [Theory]
    [InlineData(TargetKind.Address, SlotsOfAll, "tests.calls.Jobs/*", JobKind.Write, JobKind.Download)]
    [InlineData(TargetKind.Cluster, SlotsOfWrite, "tests.calls.Jobs/Write, MaxCalls: 1", JobKind.Write, JobKind.Read, JobKind.Write)]
    [InlineData(TargetKind.Agents, SlotsOfAll, "tests.calls.Jobs/*", JobKind.Converse, JobKind.Upload)]
    [InlineData(TargetKind.Address, "MaxConcurrentCalls", "MaxConcurrentCalls", JobKind.Write, JobKind.Write)]
    [InlineData(TargetKind.Address, "MaxCallsPerConnection", "CallsPerConnection", JobKind.Write, JobKind.Write)]
    [InlineData(TargetKind.Cluster, null, "MaxCallsPerServer", JobKind.Write, JobKind.Write)]
    public async Task Call_ThatWaitsForItsOwnCaller_NamesTheLimit(TargetKind target, string? setting, string named, params JobKind[] chain)
    {
        await using var d = await StartAsync(setting, limit: 1);
        var client = d.Client(target, o => o.Balancing = setting is null ? new() { MaxCallsPerServer = 1, WaitWhenFull = true } : null);
        Chain(d, client, chain);

        var fault = await d.FaultAsync(() => client.WithTimeout(TimeSpan.FromSeconds(3)).RunAsync(new Job(chain[0])));

        Assert.Contains([.. _log.Texts, fault.Message], text => text.Contains(named, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(SlotsOfAll, 2, 1)]
    [InlineData(SlotsOfWrite, 1, 3)]
    public async Task Call_ThatFindsASlotOrWaitsForOtherCalls_CausesNoWarning(string setting, int limit, int calls)
    {
        await using var d = await StartAsync(setting, limit);
        var client = d.Client(TargetKind.Cluster);
        Chain(d, client, [JobKind.Read, JobKind.Write]);
        _log.Texts.Clear();

        await d.FinishAsync(await d.BeginAsync(client, new Job(JobKind.Read, 1000), calls));

        Assert.Empty(_log.Texts);
    }

    private static void Chain(Deployment d, IJobs client, JobKind[] chain) => d.OnJob = (_, job, token) =>
        job.Id + 1 < chain.Length ? client.RunAsync(job with { Kind = chain[job.Id + 1], Id = job.Id + 1 }, token) : Task.CompletedTask;

    private async Task<Deployment> StartAsync(string? setting, int limit)
    {
        var d = await Deployment.StartAsync(1, worker => worker.After = builder =>
        {
            builder.Logging.AddProvider(_log);
            if (setting == "MaxCallsPerConnection")
            {
                builder.Services.Configure<RpcNetOptions>(o => o.Server.MaxCallsPerConnection = limit);
            }
            else if (setting is not null)
            {
                builder.Configuration[$"RpcNet:Server:{setting}"] = $"{limit}";
            }
        });
        d.Front.Get<ILoggerFactory>().AddProvider(_log);
        return d;
    }
}
