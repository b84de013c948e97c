using System.Collections.Concurrent;
using Polly;
using Polly.Timeout;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A client's filters run once around a call, whatever its kind, its target and its attempts.</summary>
public sealed class ClientFilterTests : TargetTests
{
    private readonly ConcurrentQueue<string> _seen = [];

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [TierData(Tier.CI, TargetKind.Director)]
    [TierData(Tier.CI, TargetKind.Agents)]
    [TierData(Tier.CI, TargetKind.Name)]
    public async Task Key_OfACallWhoseWorkerCrashes_IsSentToBothWorkers(TargetKind target)
    {
        await using var d = await Deployment.StartAsync(3);
        d.OnJob = async (_, job, _) => _seen.Enqueue($"{job.Kind} {Context.RequestMetadata["key"]}");
        var runs = 0;
        var client = d.Client(target, o => o.AddFilter(new RpcInlineFilter((call, next) =>
        {
            call.RequestMetadata.Add("key", $"{++runs}");
            return next(call);
        })));
        foreach (var kind in new[] { JobKind.Read, JobKind.Resumable })
        {
            var running = await d.BeginAsync(client, new Job(kind, 1000));
            await d.Cluster.KillAsync(d.Runs.Last().Worker);
            await d.FinishAsync(running);
        }

        Assert.Equal(["Read 1", "Read 1", "Resumable 2", "Resumable 2"], _seen);
    }

    [Fact]
    public async Task Filter_ThatWrapsFaults_DoesNotSeeTheWorkerThatLacksAMethod()
    {
        var workers = 0;
        await using var d = await Deployment.StartAsync(2, worker => worker.IsUpgraded = ++workers == 2);
        var client = d.Channel(TargetKind.Cluster, static o => o.AddFilter(new RpcInlineFilter(static async (call, next) =>
        {
            try
            {
                await next(call);
            }
            catch (RpcFaultException e)
            {
                throw new InvalidDataException("The application's own.", e);
            }
        }))).CreateClient<INewer>();

        var answers = await d.RepeatAsync(10, async _ => $"{(await client.FillAsync(3)).Length} {await client.CountAsync(JobCalls.Input())}");

        Assert.StartsWith("3 jobs-", Assert.Single(answers.Distinct()));
    }

    [Fact]
    public async Task OnCompleted_OnBothSides_GetsTheOutcomeOfEachKindOfCall()
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter((call, next) =>
        {
            Watch(call);
            return next(call);
        })));
        d.OnJob = async (_, _, _) => Watch(Context);
        d.AfterJob = static async (_, job, _) => _ = job.Id == 0 ? 0 : throw new RpcFaultException(RpcStatusCode.DataLoss, "After an item.");
        foreach (var kind in JobKinds)
        {
            _seen.Clear();
            await d.RunAsync(() => client.RunAsync(new Job(kind)));
            await d.FaultAsync(() => client.RunAsync(new Job(kind, Id: 1)));

            Assert.Equal(["Server Ok", "Client Ok", "Server DataLoss", "Client DataLoss"], _seen);
        }

        void Watch(RpcCallContext call) =>
            call.OnCompleted(error => _seen.Enqueue($"{call.Side} {(error as RpcFaultException)?.Status ?? RpcStatusCode.Ok}"));
    }

    [Fact]
    public async Task Next_OfAStream_CompletesBeforeTheFirstItem_AndADroppedStreamEnds()
    {
        await using var d = await Deployment.StartAsync(1);
        d.OnJob = static (_, _, token) => Task.Delay(Timeout.Infinite, token);
        var client = d.Client(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            await next(call);
            await Task.Delay(TimeSpan.FromSeconds(1), d.Cluster.Time);
            call.Response = AsyncEnumerable.Repeat($"{call.RemoteEndPoint?.Port}", 1);
        })));

        var answer = await d.RunAsync(() => client.DownloadAsync(new Job()).SingleAsync().AsTask());
        await d.AdvanceAsync(1);

        Assert.Equal(("61000", 1, 0), (answer, d.Runs.Count, d.Workers[0].Running));
    }

    [Fact]
    public async Task OnCompleted_ThatThrows_DoesNotSkipOtherCallbacks()
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter((call, next) =>
        {
            call.OnCompleted(_ => _seen.Enqueue("outer"));
            call.OnCompleted(static _ => throw new InvalidDataException());
            return next(call);
        })));

        await d.RunAsync(() => Assert.ThrowsAsync<InvalidDataException>(() => client.RunAsync(new Job())));

        Assert.Equal(["outer"], _seen);
    }

    [Theory]
    [InlineData(JobKind.Upload)]
    [InlineData(JobKind.Converse)]
    public async Task Filter_ThatRetriesACallWithAnInput_FailsInsteadOfSendingTheRest(JobKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(TargetKind.Address, static o => o.AddFilter(new RpcInlineFilter(static async (call, next) =>
        {
            await next(call);
            await next(call);
        })));

        await d.RunAsync(() => Assert.ThrowsAsync<InvalidOperationException>(() => client.RunAsync(new Job(kind))));

        Assert.InRange(d.Runs.Count, kind == JobKind.Upload ? 1 : 0, 1);
    }

    [Fact]
    public async Task Polly_WithARetryAndATimeout_CancelsTheSlowCallAndSendsAnother()
    {
        await using var d = await Deployment.StartAsync(1);
        var pipeline = new ResiliencePipelineBuilder { TimeProvider = d.Cluster.Time }
            .AddRetry(new() { ShouldHandle = new PredicateBuilder().Handle<TimeoutRejectedException>() })
            .AddTimeout(TimeSpan.FromSeconds(2)).Build();
        var client = d.Client(TargetKind.Cluster, o => o
            .AddFilter(new RpcInlineFilter((call, next) => pipeline.ExecuteAsync(token => next(call.WithCancellation(token)), call.CancellationToken)))
            .AddFilter(new RpcInlineFilter(static (call, next) =>
            {
                call.RequestMetadata.Add("inner", "x");
                return next(call);
            })));
        d.OnJob = (_, _, token) =>
        {
            Context.Trailers.Add("headers", $"{Context.RequestMetadata.Count}");
            return Task.Delay(d.Runs.Count == 1 ? Timeout.Infinite : 0, token);
        };
        var observed = client.WithCallOptions(new() { OnTrailers = trailers => _seen.Enqueue(trailers["headers"]!) });

        Assert.StartsWith("jobs-", await d.RunAsync(() => observed.RunAsync(new Job())));
        Assert.Equal((2, 0), (d.Runs.Count, d.Workers[0].Running));
        Assert.Equal(["1"], _seen);
    }

    [Fact]
    public async Task Deadline_IncludesTheTimeOfFilters()
    {
        await using var d = await Deployment.StartAsync(1);
        d.OnJob = async (_, _, _) => _seen.Enqueue($"{Math.Round(Context.RemainingTime!.Value.TotalSeconds)}");
        var client = d.Client(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(4), d.Cluster.Time);
            await next(call);
        }))).WithTimeout(TimeSpan.FromSeconds(10));

        await d.RepeatAsync(JobKinds.Length, i => client.RunAsync(new Job(JobKinds[i])));

        Assert.Equal(["6"], _seen.Distinct());
    }
}
