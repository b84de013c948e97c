using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>Two workers each have 4 database connections, and a query holds one for 100 ms: 80 calls a second.</summary>
public sealed class OverloadTests : TargetTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(JobKind.Write, false)]
    [TierData(Tier.Nightly, JobKind.Read, true)]
    [TierData(Tier.Nightly, JobKind.Download, false)]
    [TierData(Tier.Nightly, JobKind.Upload, true)]
    public async Task Cluster_AtThreeTimesItsCapacity_DoesWhatItCan(JobKind kind, bool cancels)
    {
        await using var d = await StartAsync();
        var client = d.Client(TargetKind.Cluster);
        var other = await AddCallerAsync(d);

        var heavy = Offer(d, client, new Job(kind), rate: 240, seconds: 30, cancels);
        var light = Offer(d, other, new Job(kind), rate: 5, seconds: 30, cancels);
        await d.AdvanceAsync(30);
        Assert.Equal(2, Overloaded(d));
        var after = await d.FinishAsync(Offer(d, client, new Job(kind), rate: 60, seconds: 8, cancels));

        var share = (await heavy).Concat(await light).Count(static c => c.Error is null) / 2400.0;
        var lightShare = (await light).Count(static c => c.Error is null) / 150.0;
        var failed = (await heavy).Skip(7 * 240).Where(static c => c.Error is not null).ToList();
        TestContext.Current.TestOutputHelper!.WriteLine($"{share:P0} of the capacity, {lightShare:P0} of the light caller's calls");
        Assert.InRange(share, 0.9, 1.05);
        Assert.All(failed, static c =>
            Assert.True(c.Error is RpcFaultException { Status: RpcStatusCode.ResourceExhausted, MayHaveExecuted: false }));
        Assert.InRange(failed.Average(static c => c.Seconds), 0, 0.05);

        // Three timeouts after the load has fallen, nothing may be refused.
        Assert.DoesNotContain(after.Skip(6 * 60), static c => c.Error is not null);
        Assert.Equal(0, Overloaded(d));

        // The light caller loses only the calls from before the workers' backlogs are gone.
        Assert.DoesNotContain((await light).Skip(5 * 5), static c => c.Error is not null);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task OverloadControl_TurnedOff_RefusesNothing()
    {
        await using var d = await StartAsync("OverloadControl", "false");

        var calls = await d.FinishAsync(Offer(d, d.Client(TargetKind.Cluster), new Job(), rate: 240, seconds: 7));

        Assert.Equal(
            [RpcStatusCode.DeadlineExceeded], calls.Select(c => c.Error).OfType<RpcFaultException>().Select(f => f.Status).Distinct());
    }

    [Fact]
    public async Task OwnCalls_AtMaxConcurrentCalls_NeitherTakeNorLoseRoom()
    {
        await using var d = await StartAsync("MaxConcurrentCalls", "2", workers: 1);
        await d.RunAsync(() => d.Client(TargetKind.Cluster).RunAsync(new Job()));
        var other = await AddCallerAsync(d);
        var filling = await d.BeginAsync(other, new Job(Milliseconds: 1000), count: 2);
        var server = d.Workers[0].Get<RpcServer>();

        Assert.All(server.Services.Methods, method =>
        {
            Assert.Equal(method.IsBuiltIn, server.Gate.TryEnter(method) is null);
            Assert.Equal(2, server.CallsInFlight);
        });
        await d.FinishAsync(filling);
    }

    private static int Overloaded(Deployment d) =>
        d.Workers.Sum(static w => w.Get<RpcServer>().Services.Methods.Count(static m => m.Load.IsOverloaded));

    private static async Task<Deployment> StartAsync(string? setting = null, string? value = null, int workers = 2)
    {
        var d = await Deployment.StartAsync(workers, worker => worker.After = builder =>
        {
            if (setting is not null)
            {
                builder.Configuration[$"RpcNet:Server:{setting}"] = value;
            }
        });
        var pools = new ConcurrentDictionary<Replica, SemaphoreSlim>();
        d.OnJob = async (worker, _, token) =>
        {
            var pool = pools.GetOrAdd(worker, static _ => new SemaphoreSlim(4));
            await pool.WaitAsync(token);
            await Task.Delay(TimeSpan.FromMilliseconds(100), d.Cluster.Time, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            pool.Release();
        };
        return d;
    }

    private static async Task<IJobs> AddCallerAsync(Deployment d)
    {
        var caller = d.Add("caller");
        caller.After = builder => builder.Services.AddRpcClient<IJobs>(d.Target(TargetKind.Cluster));
        await d.StartAsync(caller);
        var client = caller.Get<IJobs>();
        await d.AdvanceAsync(1);
        return client;
    }

    private static Task<(Exception? Error, double Seconds)[]> Offer(
        Deployment d, IJobs client, Job job, int rate, int seconds, bool cancels = false) =>
        d.Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(1, rate * seconds).Select(async i =>
        {
            var time = d.Cluster.Time;
            await Task.Delay(TimeSpan.FromSeconds((double)i / rate), time);
            using var patience = new CancellationTokenSource(cancels ? Patience : Timeout.InfiniteTimeSpan, time);
            var start = time.GetTimestamp();
            var error = await Record.ExceptionAsync(() => (cancels ? client : client.WithTimeout(Patience)).RunAsync(job, patience.Token));
            return (error, time.GetElapsedTime(start).TotalSeconds);
        })));
}
