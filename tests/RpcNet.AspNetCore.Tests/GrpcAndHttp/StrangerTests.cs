using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Doors.Protos;
using Grpc.Net.Client;
using Grpc.Net.Client.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Server;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>Strangers get bounded resources, and users are served beside them.</summary>
[Tier(Tier.CI)]
public sealed class StrangerTests
{
    private const int Limit = 120_000;
    private const int Large = 3_000_000;

    [Theory(Timeout = Limit)]
    [TierData(Tier.Nightly, Door.HttpLocal, true)]
    [InlineData(Door.HttpLocal, false)]
    [TierData(Tier.Nightly, Door.HttpForwarded, true)]
    [InlineData(Door.GrpcWeb, true)]
    public Task UnfinishedBodies_LeaveRoomForUsers(Door door, bool isGuarded) => CappedProcess.RunAsync(256, async () =>
    {
        var environment = isGuarded ? Environments.Production : Environments.Development;
        await using var deployment = await new Deployment { Environment = environment }.StartAsync();
        var site = door == Door.HttpLocal ? deployment.Worker : deployment.Front;
        byte[][] bodies = [new byte[Large], new byte[Large]];
        BinaryPrimitives.WriteInt32BigEndian(bodies[0].AsSpan(1), Large);
        BinaryPrimitives.WriteInt32BigEndian(bodies[1].AsSpan(1), Large - 5);
        var (path, type) = door == Door.GrpcWeb
            ? ($"{Probe.Descriptor.FullName}/Ask", "application/grpc-web")
            : ("doors.v1.Contract/Ask", "application/json");
        Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(door, new Call(RpcMethodKind.Unary).As("ada"))).Status);

        // Half of them announce the body's length. Half of the gRPC messages are whole, but their body doesn't end.
        string[] framings = [$"Content-Length: {Large + 5}\r\n\r\n", $"Transfer-Encoding: chunked\r\n\r\n{Large + 5:x}\r\n"];
        var strangers = new TcpClient[120];

        // Kestrel buffers over 1 MiB for each body that it's reading, which RpcNet can't limit. 120 at once would nearly fill the heap.
        await Parallel.ForAsync(0, strangers.Length, new ParallelOptions { MaxDegreeOfParallelism = 60 }, async (i, _) =>
            strangers[i] = await BeginAsync(site, path, type, framings[i % 2], bodies[i / 2 % 2]));

        foreach (var text in (string[])["small", new('x', 1_000_000), "small"])
        {
            var outcome = await deployment.CallAsync(door, new Call(RpcMethodKind.Unary, text).As("ada"));
            Assert.Equal((RpcStatusCode.Ok, text.Length), (outcome.Status, outcome.Text!.Length));
        }

        Assert.DoesNotContain(site.Log.Entries, static e => e.Text.Contains("OutOfMemory"));
        Array.ForEach(strangers, static s => s.Dispose());
    });

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpForwarded)]
    [TierData(Tier.Nightly, Door.GrpcWeb)]
    public Task WholeBodies_ThatWaitForAWorker_AreRefusedBeyondATotal(Door door) => CappedProcess.RunAsync(512, async () =>
    {
        var waiting = 0;
        var answering = new TaskCompletionSource();
        await using var deployment = await new Deployment
        {
            // The calls wait in the front end, so that the worker in this process needs no memory for them.
            ConfigureFront = builder => builder.Services.AddRpcClient<IContract>(Deployment.Target).AddFilter(new Filter(WaitAsync)),
            MapFront = app =>
            {
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(Deployment.Target, o => o.AddFilter(new Filter(WaitAsync)));
            },
        }.StartAsync();
        var call = new Call(RpcMethodKind.Unary, new string('x', Large));
        List<Task<Outcome>> calls = [];
        Outcome? refused = null;
        while (refused is null && calls.Count < 200)
        {
            var waitingBefore = Volatile.Read(ref waiting);
            calls.Add(deployment.CallAsync(door, call));
            await Eventually.True(() => calls[^1].IsCompleted || Volatile.Read(ref waiting) > waitingBefore);
            refused = calls[^1].IsCompleted ? await calls[^1] : null;
            if (refused?.Status == RpcStatusCode.ResourceExhausted)
            {
                // A collection can shrink the budget just after a body has arrived. Admission then refuses the call.
                await Eventually.True(() => deployment.Front.Log.Entries.Any(static e => e.Id.Id == 1137));
                refused = null;
            }
        }

        Assert.Equal(RpcStatusCode.Unavailable, refused?.Status);
        Assert.Contains("no room", refused!.Text);
        Assert.Contains(deployment.Front.Log.Entries, static e => e.Id.Id == 1114);
        Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(door, new Call(RpcMethodKind.Unary))).Status);
        answering.SetResult();
        await Task.WhenAll(calls);
        await Eventually.True(() => deployment.CallAsync(door, call).Result.Status == RpcStatusCode.Ok);

        async ValueTask WaitAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            if (!answering.Task.IsCompleted && context.Request is string { Length: Large } or ReadOnlyMemory<byte> { Length: >= Large })
            {
                Interlocked.Increment(ref waiting);
                await answering.Task;
                throw new RpcFaultException(RpcStatusCode.NotFound, "gone");
            }

            await next(context);
        }
    });

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    [InlineData(Door.GrpcWeb)]
    [InlineData(Door.Gateway)]
    public async Task LargeBodies_BeyondTheTotal_WaitOrAreRefused(Door door)
    {
        await using var deployment = await new Deployment { ConfigureWorker = Configure, ConfigureFront = Configure }.StartAsync();
        var text = new string('x', 1_500_000);
        var calls = DoorMatrixTests.CallsOf(door).Select(c => c with { Text = text }).SelectMany(static c => (Call[])[c, c]);

        var outcomes = await Task.WhenAll(calls.Select(CallAsync));

        Assert.All(outcomes, outcome => Assert.True(outcome.Text == text || outcome.Text!.Contains("no room"), $"{outcome.Status}"));
        Assert.Contains(outcomes, static o => o.Status == RpcStatusCode.Ok);

        static void Configure(WebApplicationBuilder builder) => builder.Configuration["RpcNet:Server:MaxArrivingBytes"] = $"{8 << 20}";

        // If any server answers while grpc-dotnet's client writes to a stream, the client can send data after its own reset.
        // Kestrel then closes the connection, with the other calls on it.
        async Task<Outcome> CallAsync(Call call)
        {
            if (door != Door.Gateway || call.Kind is RpcMethodKind.Unary or RpcMethodKind.ServerStreaming)
            {
                return await deployment.CallAsync(door, call);
            }

            using var handler = new SocketsHttpHandler { UseProxy = false };
            using var own = GrpcChannel.ForAddress(deployment.Front.Http2Address, new() { HttpHandler = handler });
            return await new Probe.ProbeClient(own).CallAsync(call);
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(Large)]
    public async Task Body_InBase64_ArrivesWhole(int length)
    {
        await using var deployment = await new Deployment().StartAsync();
        var handler = new GrpcWebHandler(GrpcWebMode.GrpcWebText, new SocketsHttpHandler { UseProxy = false });
        using var channel = GrpcChannel.ForAddress(
            deployment.Front.Http.BaseAddress!, new() { HttpHandler = handler, HttpVersion = HttpVersion.Version11 });
        var note = new Note { Text = new string('x', length) };

        Assert.Equal(note, await new Probe.ProbeClient(channel).AskAsync(note));
    }

    [Fact(Timeout = Limit)]
    public async Task Stranger_AtAGuardedMethod_IsRefusedBeforeItsBodyIsRead()
    {
        await using var deployment = await new Deployment { Environment = Environments.Production }.StartAsync();
        using var stranger =
            await BeginAsync(deployment.Worker, "doors.v1.Contract/Ask", "application/json", "Content-Length: 100\r\n\r\n", [.. "{"u8]);

        Assert.StartsWith("HTTP/1.1 401", await new StreamReader(stranger.GetStream()).ReadLineAsync());
    }

    [Theory(Timeout = Limit)]
    [InlineData("0\r\n\r\n", "grpc-status: 0")]
    [InlineData("1\r\nx\r\n", "grpc-status: 13")]
    public async Task OnlyMessage_IsAnsweredWhenItsBodyEnds_OrRefusedWhenMoreFollows(string more, string status)
    {
        await using var deployment = await new Deployment().StartAsync();
        var framing = "Transfer-Encoding: chunked\r\n\r\n5\r\n";
        using var caller = await BeginAsync(
            deployment.Front, $"{Probe.Descriptor.FullName}/Ask", "application/grpc-web", framing, [0, 0, 0, 0, 0, 13, 10]);

        // Meanwhile, the gateway reads the message.
        await AssertServedAsync(deployment, [Door.GrpcWeb]);
        await caller.GetStream().WriteAsync(Encoding.ASCII.GetBytes(more));

        var response = new StreamReader(caller.GetStream());
        string? line;
        while ((line = await response.ReadLineAsync())?.Contains("grpc-status", StringComparison.OrdinalIgnoreCase) == false)
        {
        }

        Assert.EndsWith(status, line, StringComparison.OrdinalIgnoreCase);
    }

    [Fact(Timeout = Limit)]
    public async Task UnfinishedBody_IsNotACallInFlight()
    {
        await using var deployment = await new Deployment().StartAsync();
        using var stranger = await BeginAsync(
            deployment.Worker, "doors.v1.Contract/Ask", "application/json", "Expect: 100-continue\r\nContent-Length: 12\r\n\r\n", []);
        var answer = new StreamReader(stranger.GetStream());

        Assert.StartsWith("HTTP/1.1 100", await answer.ReadLineAsync());
        await Eventually.True(() => deployment.Worker.Services.GetRequiredService<RpcServer>().CallsInFlight == 0);
        await stranger.GetStream().WriteAsync("""{"text":"a"}"""u8.ToArray());
        Assert.Equal(("", "HTTP/1.1 200 OK"), (await answer.ReadLineAsync(), await answer.ReadLineAsync()));
    }

    [Fact(Timeout = Limit)]
    public Task IdleStreams_BeyondOneConnection_LeaveOtherCallsAlone() => CappedProcess.RunAsync(512, async () =>
    {
        await using var deployment = await new Deployment().StartAsync();
        using var leave = new CancellationTokenSource();
        var idle = await HoldAsync(deployment, Door.Gateway, RpcMethodKind.ServerStreaming, 1100, leave.Token);

        await AssertServedAsync(deployment, Enum.GetValues<Door>());
        await leave.CancelAsync();
        await Task.WhenAll(idle);
    });

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpForwarded, RpcMethodKind.Unary)]
    [InlineData(Door.HttpForwarded, RpcMethodKind.ServerStreaming)]
    [InlineData(Door.HttpForwarded, RpcMethodKind.ClientStreaming)]
    [InlineData(Door.Gateway, RpcMethodKind.Unary)]
    [InlineData(Door.Gateway, RpcMethodKind.Bidirectional)]
    public async Task Calls_ThatFillManyConnections_LeaveOtherCallsAlone_AndFailWithTheirWorker(Door door, RpcMethodKind kind)
    {
        const int PerConnection = 12;
        await using var deployment = await new Deployment
        {
            ConfigureWorker = static builder => builder.Services.Configure<RpcNetOptions>(static o => o.Server.MaxCallsPerConnection = PerConnection),
        }.StartAsync();
        await AssertServedAsync(deployment, [door]);

        var idle = await HoldAsync(deployment, door, kind, 10 * PerConnection, CancellationToken.None);

        await AssertServedAsync(deployment, [door, Door.Contract, Door.Grpc]);
        Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(Door.Contract, new Call(RpcMethodKind.Unary))).Status);
        deployment.Kill(deployment.Worker);
        Assert.All(await Task.WhenAll(idle), static outcome => Assert.Equal(RpcStatusCode.Unavailable, outcome.Status));
    }

    private static async Task AssertServedAsync(Deployment deployment, Door[] doors)
    {
        foreach (var (door, call) in doors.SelectMany(DoorMatrixTests.CallsOf, static (door, call) => (door, call)))
        {
            var text = new string('x', 100_000);
            Assert.Equal(text, (await deployment.CallAsync(door, call with { Text = text })).Text);
        }
    }

    /// <summary>Starts calls whose handlers wait until their caller leaves.</summary>
    private static async Task<List<Task<Outcome>>> HoldAsync(
        Deployment deployment, Door door, RpcMethodKind kind, int count, CancellationToken leave)
    {
        deployment.Script.OnCall = static (call, token) => Task.Delay(call.RequestMetadata["idle"] is null ? 0 : Timeout.Infinite, token);
        var call = new Call(kind) { Headers = new() { ["idle"] = "1" }, Token = leave };
        var calls = Enumerable.Range(0, count).Select(_ => deployment.CallAsync(door, call)).ToList();
        await Eventually.True(() => deployment.Script.Running == count);
        return calls;
    }

    /// <summary>Sends the beginning of a request. Returns when the server has taken it, or has closed the connection.</summary>
    private static async Task<TcpClient> BeginAsync(Site site, string path, string type, string framing, byte[] body)
    {
        var client = new TcpClient { SendBufferSize = 64 << 10 };
        await client.ConnectAsync(IPAddress.Loopback, site.Http.BaseAddress!.Port);
        var stream = client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"POST /{path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: {type}\r\n{framing}"));
        await stream.WriteAsync(body).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return client;
    }

    private sealed class Filter(Func<RpcCallContext, RpcFilterDelegate, ValueTask> invoke) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) => invoke(context, next);
    }
}
