using System.Net;
using System.Net.Http.Json;
using Doors.Protos;
using Grpc.Core;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>Answers with that many letters "x".</summary>
[RpcService("doors.v1.Bulk")]
public interface IBulk
{
    Task<string[]> ListAsync(int length);

    IAsyncEnumerable<string> WatchAsync(int length);

    Task<Stream> OpenAsync(int length);
}

/// <summary>Every web door counts its requests against the memory budget.</summary>
[Collection(nameof(MemoryBudgetTests))]
[CollectionDefinition(nameof(MemoryBudgetTests), DisableParallelization = true)]
public sealed class MemoryBudgetTests
{
    private const int Limit = 90_000;
    private const int BudgetBytes = 4 << 20;
    private const int MostCalls = 60;
    private const int ResponseBytes = 1_000_000;

    private static readonly Call Small = new(RpcMethodKind.Unary) { IsIdempotent = true };
    private static readonly string LargeText = new('x', 200_000);
    private static readonly RpcStatusCode[] Endings = [RpcStatusCode.Ok, RpcStatusCode.NotFound, RpcStatusCode.Cancelled];

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    [InlineData(Door.Gateway)]
    [TierData(Tier.Nightly, Door.GrpcWeb)]
    public async Task Calls_AtAFullBudget_AreRefused_UnlessTheirMethodIsLight(Door door)
    {
        await using var rig = await Rig.StartAsync(door);
        foreach (var (call, ending) in DoorMatrixTests.CallsOf(door).SelectMany(_ => Endings, static (call, ending) => (call, ending)))
        {
            rig.Budget.Add(2 * BudgetBytes);
            await rig.FillAsync(call, RpcStatusCode.ResourceExhausted, Small, ending);
            rig.Budget.Add(-2 * BudgetBytes);
            await rig.WaitUntilIdleAsync();
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    [InlineData(Door.Gateway)]
    [TierData(Tier.Nightly, Door.GrpcWeb)]
    public async Task LargeRequests_ToAWaitingHandler_LeaveRoomForSmallOnesOfTheirMethod(Door door)
    {
        await using var rig = await Rig.StartAsync(door);

        // A forwarded upload of this size just moves on to the worker.
        var calls = DoorMatrixTests.CallsOf(door)
            .Where(c => c.Kind is RpcMethodKind.Unary or RpcMethodKind.ServerStreaming || door == Door.HttpLocal);
        foreach (var (call, ending) in calls.SelectMany(_ => Endings, static (call, ending) => (call, ending)))
        {
            await rig.FillAsync(call with { Text = LargeText[..150_000] }, RpcStatusCode.Unavailable, call, ending);
            await rig.WaitUntilIdleAsync();
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpLocal, "List Watch Open")]
    [InlineData(Door.HttpForwarded, "List Watch Open")]
    [InlineData(Door.Gateway, "Ask Download")]
    public async Task Responses_ThatNobodyReads_FillTheBudget_AndArriveWholeLater(Door door, string methods)
    {
        await using var rig = await Rig.StartAsync(door);
        var large = new Note { Text = new string('x', ResponseBytes) };
        rig.Script.Ask = (note, _) => Task.FromResult(note.Text == "" ? large : note);
        rig.Script.Download = (_, output, _) => output.WriteAsync(large);
        foreach (var method in methods.Split(' '))
        {
            List<HttpResponseMessage> unread = [];
            while (await rig.TryOpenAsync(method) is { } response)
            {
                unread.Add(response);
                Assert.InRange(unread.Count, 1, MostCalls);
            }

            Assert.Equal(RpcStatusCode.Ok, (await rig.CallAsync(Small)).Status);
            Assert.Equal(ResponseBytes, (await unread[^1].Content.ReadAsByteArrayAsync()).AsSpan().Count((byte)'x'));
            unread.ForEach(static response => response.Dispose());
            await rig.WaitUntilIdleAsync();
        }
    }

    [Fact(Timeout = Limit)]
    public async Task Response_ThatNobodyReads_IsHeldOnce()
    {
        const int Length = 8_500_000;
        await using var rig = await Rig.StartAsync(Door.HttpLocal);

        using var unread = await rig.TryOpenAsync("List", Length);

        await Eventually.True(() => rig.Budget.Used > Length * 0.9 && rig.Budget.Used < Length * 1.2);
    }

    [Fact(Timeout = Limit)]
    public async Task ForwardedDownloads_ThatHaveNotBegun_HoldLittle()
    {
        await using var rig = await Rig.StartAsync(Door.HttpForwarded);
        var release = new TaskCompletionSource();
        rig.Script.OnCall = (_, token) => release.Task.WaitAsync(token);

        var opening = Enumerable.Range(0, 30).Select(_ => rig.TryOpenAsync("Open", length: 10)).ToList();

        await Eventually.True(() => rig.Script.Running == opening.Count);
        release.SetResult();
        Assert.All(await Task.WhenAll(opening), Assert.NotNull);
        await rig.WaitUntilIdleAsync();
    }

    [Fact(Timeout = Limit)]
    public async Task GatewayUpload_CountsTheWebServersBuffer_OnlyWhileItIsBlocked()
    {
        await using var rig = await Rig.StartAsync(Door.Gateway);
        var reading = new TaskCompletionSource();
        rig.Script.OnCall = (_, token) => reading.Task.WaitAsync(token);
        rig.Script.Upload = static async (input, _) => new Note { Text = $"{await input.ReadAllAsync().CountAsync()}" };
        using var upload = new Probe.ProbeClient(rig.Site.Grpc).Upload();
        var sending = SendAsync();

        await Eventually.True(() => rig.Budget.Used > 1 << 20);
        reading.SetResult();
        await sending;
        await Eventually.True(() => rig.Budget.Used < 1 << 20);
        await upload.RequestStream.CompleteAsync();

        Assert.Equal("400", (await upload).Text);
        await rig.WaitUntilIdleAsync();

        async Task SendAsync()
        {
            foreach (var note in Enumerable.Repeat(new Note { Text = LargeText[..20_000] }, 400))
            {
                await upload.RequestStream.WriteAsync(note);
            }
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    [InlineData(Door.Gateway)]
    [TierData(Tier.Nightly, Door.GrpcWeb)]
    public async Task LargeResponse_WhenMemoryIsExhausted_FailsClearly(Door door)
    {
        const long Everything = 1L << 50;
        await using var rig = await Rig.StartAsync(door);
        rig.Script.OnCall = (_, _) => Task.Run(() => rig.Budget.Add(Everything));
        foreach (var kind in (RpcMethodKind[])[RpcMethodKind.Unary, RpcMethodKind.ServerStreaming])
        {
            var outcome = await rig.CallAsync(new Call(kind, LargeText));

            Assert.Equal(RpcStatusCode.ResourceExhausted, outcome.Status);
            Assert.DoesNotContain("client", outcome.Text ?? "");
            rig.Budget.Add(-Everything);
            await rig.WaitUntilIdleAsync();
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    [InlineData(Door.Gateway)]
    [TierData(Tier.Nightly, Door.GrpcWeb)]
    public async Task Allocation_ThatFails_FailsOneRequestClearly(Door door)
    {
        await using var rig = await Rig.StartAsync(door);
        RpcStatusCode[] clear = [RpcStatusCode.ResourceExhausted, RpcStatusCode.Unavailable];
        var remaining = 0;
        Budget.OnAllocating(size =>
        {
            if (size >= LargeText.Length && Interlocked.Decrement(ref remaining) == 0)
            {
                throw new InsufficientMemoryException();
            }
        });
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            // Each large buffer of the call fails once.
            var failing = 0;
            do
            {
                remaining = ++failing;
                var outcome = await rig.CallAsync(call with { Text = LargeText });
                Assert.True(outcome.Text == LargeText || clear.Contains(outcome.Status), $"{call.Kind}, {failing}: {outcome.Status}");
                Assert.True(remaining <= 0 || outcome.Status == RpcStatusCode.Ok);
                await rig.WaitUntilIdleAsync();
            }
            while (remaining <= 0);

            Assert.True(failing > 1);
        }
    }

    private sealed class Bulk(Script script) : IBulk
    {
        private static readonly string Line = new('x', 1000);
        private static readonly byte[] File = [.. Enumerable.Repeat((byte)'x', ResponseBytes)];

        public Task<string[]> ListAsync(int length) => Task.FromResult(Enumerable.Repeat(Line, length / Line.Length).ToArray());

        public IAsyncEnumerable<string> WatchAsync(int length) => AsyncEnumerable.Repeat(LargeText, length / LargeText.Length);

        public Task<Stream> OpenAsync(int length) =>
            script.RunAsync(() => Task.FromResult<Stream>(new MemoryStream(File, 0, length)), CancellationToken.None);
    }

    /// <summary>A deployment in which the site with the door has a small budget.</summary>
    private sealed class Rig(Deployment deployment, Door door) : IAsyncDisposable
    {
        /// <summary>The other two members can connect at any time.</summary>
        private const int ConnectionBytes = 64 << 10;

        private readonly HttpClient _http2 = new(new SocketsHttpHandler { UseProxy = false });
        private long _idle;

        public Site Site => door == Door.HttpLocal ? deployment.Worker : deployment.Front;

        public Budget Budget => field ??= new(Site);

        public Script Script => deployment.Script;

        public static async Task<Rig> StartAsync(Door door)
        {
            var deployment = await new Deployment
            {
                Serve = static rpc => rpc.AddService<IContract, Contract>().AddService<IBulk, Bulk>().AddGrpcService<GrpcProbe>(),
                ConfigureWorker = door == Door.HttpLocal ? SetBudget : null,
                MapWorker = Map,
                ConfigureFront = static builder =>
                {
                    SetBudget(builder);
                    builder.Services.AddRpcClient<IBulk>(Deployment.Target);
                },
                MapFront = static app =>
                {
                    Map(app);
                    app.MapRpcGrpcGateway(Deployment.Target);
                },
            }.StartAsync();
            var rig = new Rig(deployment, door);
            Assert.Equal(RpcStatusCode.Ok, (await rig.CallAsync(Small)).Status);
            rig._idle = rig.Budget.Used;
            return rig;

            static void SetBudget(WebApplicationBuilder builder) => builder.Configuration["RpcNet:MemoryBudgetBytes"] = $"{BudgetBytes}";

            static void Map(WebApplication app)
            {
                app.MapRpcService<IContract>();
                app.MapRpcService<IBulk>();
            }
        }

        public Task<Outcome> CallAsync(Call call) => deployment.CallAsync(door, call);

        public Task WaitUntilIdleAsync() =>
            Eventually.True(() => !Budget.HasWebRequests && Budget.Used <= _idle + ConnectionBytes && Script.Running == 0);

        /// <summary>Makes calls whose handlers wait until one is refused, then makes a small call, and ends the others.</summary>
        public async Task FillAsync(Call call, RpcStatusCode refusal, Call small, RpcStatusCode ending)
        {
            using var leave = new CancellationTokenSource();
            var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var before = Script.Started;
            List<Task<Outcome>> admitted = [];
            while (true)
            {
                var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                Script.OnCall = (_, token) =>
                {
                    entered.SetResult();
                    return release.Task.WaitAsync(token);
                };
                var next = CallAsync(call with { Token = leave.Token });
                if (await Task.WhenAny(next, entered.Task) == next)
                {
                    Assert.Equal((refusal, before + admitted.Count), ((await next).Status, Script.Started));
                    break;
                }

                admitted.Add(next);
                Assert.InRange(admitted.Count, 1, MostCalls);
            }

            Assert.NotEmpty(admitted);
            Script.OnCall = static (_, _) => Task.CompletedTask;
            Assert.Equal(RpcStatusCode.Ok, (await CallAsync(small)).Status);
            switch (ending)
            {
                case RpcStatusCode.Ok:
                    release.SetResult();
                    Assert.All(await Task.WhenAll(admitted), outcome => Assert.Equal(call.Text, outcome.Text));
                    break;
                case RpcStatusCode.Cancelled:
                    await leave.CancelAsync();
                    break;
                default:
                    release.SetException(new RpcFaultException(ending, "gone"));
                    break;
            }

            Assert.All(await Task.WhenAll(admitted), outcome => Assert.Equal(ending, outcome.Status));
        }

        /// <summary>Returns an unread response, or null if it's refused. With HTTP/2, the sockets' buffers can't swallow it.</summary>
        public async Task<HttpResponseMessage?> TryOpenAsync(string method, int length = ResponseBytes)
        {
            var path = door.IsHttp() ? $"doors.v1.Bulk/{method}" : $"doors.v1.Probe/{method}";
            var request = new HttpRequestMessage(HttpMethod.Post, new Uri(Site.Http2Address, path))
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = door.IsHttp()
                    ? JsonContent.Create(new { length })
                    : new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } },
            };
            var response = await _http2.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            var isRefused = response.Headers.TryGetValues("grpc-status", out var status)
                ? status.Single() == $"{(int)StatusCode.ResourceExhausted}"
                : response.StatusCode == HttpStatusCode.TooManyRequests;
            return isRefused ? null : response.EnsureSuccessStatusCode();
        }

        public ValueTask DisposeAsync()
        {
            Budget.OnAllocating(null);
            _http2.Dispose();
            return deployment.DisposeAsync();
        }
    }
}
