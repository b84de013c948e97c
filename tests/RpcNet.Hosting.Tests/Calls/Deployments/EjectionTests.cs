using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A server is ejected only if others do better with the same calls.</summary>
[Tier(Tier.CI)]
public sealed class EjectionTests : TargetTests
{
    [Theory]
    [MemberData(nameof(Several))]
    public async Task Errors_ThatAllServersGive_EjectNone(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3);
        var channel = d.Channel(kind);
        var client = channel.CreateClient<IJobs>();
        Func<int, Job>[] days =
        [
            static i => new Job(Throws: i is >= 100 and < 130),
            static i => new Job(i % 2 == 0 ? JobKind.Read : JobKind.Write, Throws: i % 2 == 0),
            static i => new Job(JobKind.Read, Throws: i % 3 > 0),
        ];
        foreach (var day in days)
        {
            Assert.Contains("Internal", await d.RepeatAsync(200, i => client.RunAsync(day(i))));
            await d.AdvanceAsync(1);
            Assert.Empty(Ejected(channel));
        }
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task SlowRole_BesideAFastOne_IsComparedWithItself(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(4);
        d.AgentRoles.AddRange(kind == TargetKind.Agents ? ["stock"] : []);
        for (var i = 0; i < 3; i++)
        {
            await d.StartAsync(d.Add("stock"));
        }

        await d.AdvanceAsync(1);
        var (fast, slow) = (d.Channel(kind), d.Channel(kind, role: "stock"));
        await LoadAsync();
        Assert.Empty(Ejected(slow));

        d.OnJob = (worker, _, token) => Task.Delay(TimeSpan.FromMilliseconds(worker == d.Workers[0] ? 200 : 0), d.Cluster.Time, token);
        await LoadAsync();
        Assert.Equal(d.Workers[0].Node.Address.Address, Assert.Single(Ejected(fast)).Address.Address);

        async Task LoadAsync()
        {
            for (var i = 0; i < 3; i++)
            {
                await d.FinishAsync(await d.BeginAsync(fast.CreateClient<IJobs>(), new Job(Milliseconds: 5), 40));
                await d.FinishAsync(await d.BeginAsync(slow.CreateClient<IJobs>(), new Job(Milliseconds: 200), 30));
            }
        }
    }

    [Theory]
    [TierData(Tier.Nightly, TargetKind.Cluster, JobKind.Write, 1)]
    [InlineData(TargetKind.Name, JobKind.Write, 5)]
    [TierData(Tier.Nightly, TargetKind.Director, JobKind.Download)]
    [TierData(Tier.Nightly, TargetKind.Names, JobKind.Upload, 1)]
    [TierData(Tier.Nightly, TargetKind.Service, JobKind.Converse, 1)]
    public async Task Worker_ThrowsAtOnceOnEveryOtherCall_GetsFewCallsUntilItIsWell(TargetKind kind, JobKind job, int callers = 1)
    {
        await using var d = await Deployment.StartAsync(3);
        var clients = Enumerable.Range(0, callers).Select(_ => d.Client(kind)).ToList();
        var calls = 0;
        d.OnJob = (worker, _, _) =>
            worker == d.Workers[0] && Interlocked.Increment(ref calls) % 2 == 0 ? throw new IOException() : Task.CompletedTask;
        Assert.InRange((await OfferAsync()).Count(static o => o == "Internal"), 1, 16);

        d.OnJob = static (_, _, _) => Task.CompletedTask;
        Assert.InRange((await OfferAsync())[300..].Count(o => o == d.Workers[0].Name), 25, 45);

        Task<string[]> OfferAsync() => d.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 400).Select(async i =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(i * 200), d.Cluster.Time);
            try
            {
                return await clients[i % callers].RunAsync(new Job(job, Milliseconds: 5000));
            }
            catch (RpcFaultException e)
            {
                return e.Status.ToString();
            }
        })));
    }

    [Fact]
    public async Task QuickFaults_ThatDependOnTheRequest_MakeNoServerLookSlow()
    {
        await using var d = await Deployment.StartAsync(3);
        var channel = d.Channel(TargetKind.Name);
        var client = channel.CreateClient<IJobs>();
        var random = new Random(1);
        var ejected = 0;
        d.OnJob = (_, job, _) =>
        {
            Interlocked.Add(ref ejected, Ejected(channel).Count());
            return job.Throws ? throw new RpcFaultException(RpcStatusCode.NotFound, "The request is bad.") : Task.CompletedTask;
        };
        await d.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 600).Select(async i =>
        {
            var job = new Job(Milliseconds: 5000, Throws: random.Next(2) == 0);
            await Task.Delay(TimeSpan.FromMilliseconds(i * 50), d.Cluster.Time);
            return await Record.ExceptionAsync(() => client.RunAsync(job));
        })));
        Assert.Equal(0, ejected);
    }

    private static IEnumerable<RpcEndpoint> Ejected(RpcChannel channel) =>
        channel.Endpoints.Where(static e => e.State == RpcEndpointState.Ejected && !e.Address.Address.Equals(NamingTransport.Unused));
}
