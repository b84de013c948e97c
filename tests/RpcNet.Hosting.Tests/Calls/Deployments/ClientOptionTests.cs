using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Every client option takes effect on every kind of target.</summary>
[Tier(Tier.CI)]
public sealed class ClientOptionTests : TargetTests
{
    [Fact]
    public void Options_All_HaveATest()
    {
        var tested = new[] { GetType(), typeof(CallSuite) }.SelectMany(static t => t.GetMethods())
            .SelectMany(static m => m.Name.Split('_')[0].Split("And")).Append("Target");
        Type[] types = [typeof(RpcClientOptions), typeof(RpcRetryOptions), typeof(RpcBalancingOptions), typeof(RpcCallOptions)];
        Assert.Empty(types.SelectMany(static t => t.GetProperties()).Where(p => !types.Contains(p.PropertyType)).Select(static p => p.Name).Except(tested));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task DefaultTimeoutAndTimeout_Pass_CallsEnd(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind, static o => o.DefaultTimeout = TimeSpan.FromMilliseconds(100));
        foreach (var job in JobKinds.Select(static k => new Job(k, 200)))
        {
            Assert.Equal(RpcStatusCode.DeadlineExceeded, (await d.FaultAsync(() => client.RunAsync(job))).Status);
            await d.RunAsync(() => client.WithTimeout(TimeSpan.FromSeconds(1)).RunAsync(job));
            await d.RunAsync(() => client.WithTimeout(Timeout.InfiniteTimeSpan).RunAsync(job));
        }
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Connections_Three_ShareTheFirstBurst(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var connections = new ConcurrentDictionary<object, bool>();
        d.OnJob = async (_, _, _) => connections[((ServerCall)((ServerCallContext)Context).Call).Peer] = true;
        var client = d.Client(kind, static o => o.Connections = 3);
        await d.FinishAsync(await d.BeginAsync(client, new Job(), 30));
        Assert.Equal(3, connections.Count);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task ConnectTimeout_ServerCutOff_EndsTheWait(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        await d.Cluster.PartitionAsync(d.Of(Deployment.Hub).Append(d.Front).Select(static r => r.Name), [d.Workers[0].Name]);
        var client = d.Client(kind, static o => o.ConnectTimeout = TimeSpan.FromMilliseconds(400));
        var fault = await d.FaultAsync(() => client.WithTimeout(TimeSpan.FromMilliseconds(600)).RunAsync(new Job()));
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task MaxResponseBytes_Exceeded_FailsThatCallOnly(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1, static w => w.IsUpgraded = true);
        var client = d.Channel(kind, static o => o.MaxResponseBytes = 1024).CreateClient<INewer>();
        var fault = await d.FaultAsync(() => client.FillAsync(2000).AsTask());
        Assert.Equal((RpcStatusCode.ResourceExhausted, true), (fault.Status, fault.MayHaveExecuted));
        Assert.Equal(900, (await d.RunAsync(() => client.FillAsync(900).AsTask())).Length);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task MaxAttemptsAndBudget_ServerStaysUnavailable_LimitTheAttemptsThatFiltersSee(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        d.OnJob = static (_, _, _) => throw new RpcFaultException(RpcStatusCode.Unavailable, Context.RequestMetadata["authorization"]!);
        var client = d.Client(kind, static o => o.AddBearerToken(static (_, _) => new("secret")).Retries = new RpcRetryOptions { MaxAttempts = 3, Budget = 0 });
        Assert.Equal("Bearer secret", (await d.FaultAsync(() => client.RunAsync(new Job(JobKind.Read)))).Message);
        Assert.Equal(3, d.Runs.Count);
        await d.RepeatAsync(19, _ => client.RunAsync(new Job(JobKind.Resumable)));
        Assert.Equal(20 + 10, d.Runs.Count);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task OnResponseMetadataAndOnTrailers_SeveralAttempts_RunOnce(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        d.OnJob = async (_, _, _) =>
        {
            Context.ResponseMetadata.Add("run", $"{d.Runs.Count}");
            Context.Trailers.Add("run", $"{d.Runs.Count}");
        };
        d.AfterJob = (_, _, _) => d.Runs.Count % 2 == 1 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "again") : Task.CompletedTask;
        List<string> seen = [];
        var client = d.Client(kind).WithCallOptions(new RpcCallOptions { OnResponseMetadata = Note("metadata"), OnTrailers = Note("trailers") });
        await d.RunAsync(() => client.RunAsync(new Job(JobKind.Read)));
        await d.RunAsync(() => client.RunAsync(new Job(JobKind.Resumable)));
        Assert.Equal(["metadata 2", "trailers 2", "metadata 3", "trailers 4"], seen);

        Action<RpcMetadata> Note(string what) => metadata => seen.Add(metadata.TryGet("run", out var run) ? $"{what} {run}" : what);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task MaxCallsPerServer_Reached_CallsTakeTurnsUntilTheirDeadline(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind, static o => o.Balancing = new() { MaxCallsPerServer = 2 });
        var running = await d.BeginAsync(client, new Job(Milliseconds: 2000), 3);
        var fault = await d.FaultAsync(() => client.WithTimeout(TimeSpan.FromSeconds(1)).RunAsync(new Job()));
        Assert.Equal((RpcStatusCode.DeadlineExceeded, false, 2), (fault.Status, fault.MayHaveExecuted, d.Runs.Count));
        await d.FinishAsync(running);

        // A turn comes after about 60 ms, unless callers overtake or the line only moves on a timer.
        var hurried = client.WithTimeout(TimeSpan.FromMilliseconds(kind is TargetKind.Names ? 1000 : 140));
        await d.AdvanceAsync(10);
        await d.RunAsync(() => Task.WhenAll(JobKinds.Select(async job =>
        {
            for (var i = 0; i < 15; i++)
            {
                await hurried.RunAsync(new Job(job, Milliseconds: 10));
                Assert.InRange(d.Workers[0].Running, 0, 2);
            }

            return job;
        })));
    }

    [Fact]
    public async Task WaitWhenFull_FalseWithTheDefaultLimit_ShedsCalls()
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(TargetKind.Address, static o => o.Balancing = new() { WaitWhenFull = false });
        var running = await d.BeginAsync(client, new Job(Milliseconds: 2000), 1024);
        Assert.Equal(RpcStatusCode.ResourceExhausted, (await d.FaultAsync(() => client.RunAsync(new Job()))).Status);
        await d.FinishAsync(running);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task WaitWhenFull_False_ShedsCalls(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind, static o => o.Balancing = new() { MaxCallsPerServer = 2, WaitWhenFull = false });
        var running = await d.BeginAsync(client, new Job(Milliseconds: 5000), 2);

        // By then, the dead address of a name is back from its ejection.
        await d.AdvanceAsync(3);
        var fault = await d.FaultAsync(() => client.RunAsync(new Job()));
        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (fault.Status, fault.MayHaveExecuted));
        await d.FinishAsync(running);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task WaitForReady_ServerRestartsUnderLoad_EachCallRunsOnce(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind).WithCallOptions(new RpcCallOptions { WaitForReady = true });
        var load = d.Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 210).Select(async i =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(i / 7 * 2), d.Cluster.Time);
            return await client.RunAsync(new Job(JobKinds[i % 7], Id: i));
        })));
        await d.AdvanceAsync(0.04);
        await d.Cluster.StopAsync(d.Workers[0].Name);
        await d.AdvanceAsync(3);
        await d.StartAsync(d.Workers[0]);
        await d.FinishAsync(load);
        Assert.Equal(Enumerable.Range(0, 210), d.Runs.Select(static r => r.Job.Id).Order());
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task HedgingDelayAndHedgingPercentile_FirstHangs_TheSecondAnswerCountsEvenIfItIsNotFound(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        foreach (var retries in new RpcRetryOptions[] { new() { HedgingDelay = TimeSpan.FromMilliseconds(100) }, new() { HedgingPercentile = 0.9 } })
        {
            var runs = 0;
            d.OnJob = (_, job, token) => job.Id == 0 ? Task.CompletedTask
                : ++runs == 1 ? Task.Delay(Timeout.Infinite, token)
                : throw new RpcFaultException(RpcStatusCode.NotFound, "no such order");
            var client = d.Client(kind, o => o.Retries = retries).WithTimeout(TimeSpan.FromSeconds(5));
            await d.RepeatAsync(130, _ => client.RunAsync(new Job(JobKind.Read)));
            var fault = await d.FaultAsync(() => client.RunAsync(new Job(JobKind.Read, Id: 1)));
            Assert.Equal((RpcStatusCode.NotFound, "no such order"), (fault.Status, fault.Message));
        }
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task StrategyAndAffinityKey_RollingRestart_NoKeyChangesItsOwner(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3);
        var client = d.Client(kind, static o => o.Balancing = new() { Strategy = LoadBalancingStrategy.ConsistentHash });
        var before = await OwnersAsync();
        foreach (var worker in d.Workers)
        {
            await d.RestartAsync(worker);
            await d.AdvanceAsync(4);
        }

        Assert.Equal(3, before.Distinct().Count());
        Assert.Equal(before, await OwnersAsync());

        Task<List<string>> OwnersAsync() => d.RepeatAsync(100, i => client.WithCallOptions(new RpcCallOptions { AffinityKey = $"{i}" }).RunAsync(new Job()));
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task CreateBalancer_Set_Chooses(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3);
        var client = d.Client(kind, static o => o.Balancing = new() { CreateBalancer = static () => new First() });
        Assert.Equal([d.Workers[0].Name], (await d.RepeatAsync(20, _ => client.RunAsync(new Job()))).Distinct());
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task FailuresBeforeEjectionAndEjectionTimeAndSlowStart_OneServerIsBroken_ApplyToTheirClientAlone(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(4);
        d.OnJob = (worker, job, _) => worker == d.Workers[0] && job.Id == 0 ? throw new InvalidOperationException() : Task.CompletedTask;
        var never = d.Client(kind, static o => o.Balancing = new() { FailuresBeforeEjection = 0 });
        var strict = d.Client(kind, static o => o.Balancing = new()
        {
            Strategy = LoadBalancingStrategy.RoundRobin,
            FailuresBeforeEjection = 3,
            EjectionTime = TimeSpan.FromSeconds(3),
            SlowStart = TimeSpan.Zero,
        });
        Assert.Equal(3, (await d.RepeatAsync(60, _ => strict.RunAsync(new Job()))).Count(static o => o == "Internal"));
        Assert.InRange((await d.RepeatAsync(200, _ => never.RunAsync(new Job()))).Count(static o => o == "Internal"), 15, 100);
        await d.AdvanceAsync(3);
        Assert.InRange((await d.RepeatAsync(80, _ => strict.RunAsync(new Job(Id: 1)))).Count(o => o == d.Workers[0].Name), 18, 22);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task TargetHostAndCertificate_Set_DecideWhoIsTrusted(TargetKind kind)
    {
        const string Partner = UncheckedCertificates.Partner;
        await using var d = await Deployment.StartAsync(1);

        // An agent is known by its own name, so TargetHost doesn't apply to it.
        if (kind != TargetKind.Agents)
        {
            var distrusting = d.Client(kind, static o => o.TargetHost = Partner);
            Assert.Contains("isn't valid for partner", (await d.FaultAsync(() => distrusting.RunAsync(new Job()))).Message, StringComparison.Ordinal);
        }

        var caller = d.Add("stock");
        caller.After = builder =>
        {
            builder.Configuration[$"RpcNet:Certificates:Names:{Partner}:Path"] = "partner.pfx";
            builder.Services.AddRpcClient<IJobs>(d.Target(kind), Partner).Configure(static o => o.Certificate = Partner);
        };
        await d.StartAsync(caller);
        string? subject = null;
        d.OnJob = async (_, _, _) => subject = Context.PeerCertificate?.Subject;
        await d.RunAsync(() => caller.Node.Services.GetRequiredKeyedService<IJobs>(Partner).RunAsync(new Job()));
        Assert.Equal($"CN={Partner}", subject);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task UseSerializer_OneThatTheServerLacks_IsRefused(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind, static o => o.UseSerializer(new Foreign()));
        Assert.Contains("codec 200", (await d.FaultAsync(() => client.RunAsync(new Job()))).Message, StringComparison.Ordinal);
    }

    private sealed class Foreign : IRpcSerializer
    {
        public byte CodecId => 200;

        public string Name => "foreign";

        public void Serialize<T>(IBufferWriter<byte> writer, T value) => writer.Write("?"u8);

        public void WriteArgumentCount(IBufferWriter<byte> writer, int count) => Serialize(writer, count);

        public T Deserialize<T>(ref ReadOnlyMemory<byte> payload) => throw new NotSupportedException();

        public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload) => throw new NotSupportedException();
    }

    private sealed class First : ILoadBalancer
    {
        public int Select(EndpointSet candidates, in SelectionRequest request) => 0;
    }
}
