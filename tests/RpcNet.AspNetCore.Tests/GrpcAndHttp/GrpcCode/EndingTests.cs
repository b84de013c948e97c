using System.Net;
using Doors.Protos;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;
using RpcNet.Server;

namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

/// <summary>A failure never looks like a success or like the end of a stream, to the caller or to the handler.</summary>
[Tier(Tier.CI)]
public sealed class EndingTests
{
    private const int Limit = 90_000;

    public static TheoryData<Way> Ways => [Way.Kestrel, Way.Direct, Way.Gateway];

    [Theory(Timeout = Limit)]
    [InlineData(Way.Direct, "timeout")]
    [InlineData(Way.Gateway, "timeout")]
    [InlineData(Way.Gateway, "timeout of the gateway")]
    [InlineData(Way.Direct, "drain")]
    [InlineData(Way.Gateway, "drain")]
    [InlineData(Way.Gateway, "stop of the gateway")]
    [TierData(Tier.Nightly, Way.Direct, "kill")]
    [InlineData(Way.Gateway, "kill")]
    public async Task Call_WhoseHandlerReturnsWhenItIsCancelled_Fails(Way way, string cause)
    {
        var timeout = TimeSpan.FromMilliseconds(300);
        await using var deployment = await new Deployment
        {
            ConfigureWorker = static builder => builder.Services.AddRequestTimeouts(),
            ConfigureFront = static builder => builder.Services.AddRequestTimeouts()
                .Configure<RpcNetOptions>(static o => o.Server.DrainTimeout = TimeSpan.FromMilliseconds(1)),
            MapWorker = app => app.MapGrpcService<GrpcProbe>().WithRequestTimeout(cause == "timeout" ? timeout : TimeSpan.FromHours(1)),
            MapFront = app =>
            {
                app.UseRequestTimeouts();
                app.MapRpcGrpcGateway(Deployment.Target)
                    .WithRequestTimeout(cause == "timeout of the gateway" ? timeout : TimeSpan.FromHours(1));
            },
        }.StartAsync();
        var script = deployment.Script;
        var client = deployment.ClientOf(way);
        await client.CallAsync(new Call(RpcMethodKind.Unary));
        var before = script.Started;
        script.Ask = static (note, context) => ReturnWhenCancelledAsync(note, context);
        script.Upload = static (_, context) => ReturnWhenCancelledAsync(new Note(), context);
        script.Download = WriteAndWaitAsync;
        script.Converse = static (_, output, context) => WriteAndWaitAsync(new Note(), output, context);

        var calls = DoorMatrixTests.CallsOf(Door.Grpc).Select(client.CallAsync).ToList();
        await Eventually.True(() => script.Started >= before + 4 || calls.TrueForAll(static c => c.IsCompleted));
        switch (cause)
        {
            case "drain":
                await deployment.Worker.Services.GetRequiredService<RpcServer>().DrainAsync("test", TimeSpan.Zero);
                break;
            case "stop of the gateway":
                await deployment.Front.Services.GetRequiredService<IHost>().StopAsync();
                break;
            case "kill":
                deployment.Kill(deployment.Worker);
                break;
        }

        Assert.All(await Task.WhenAll(calls), static outcome => Assert.NotEqual(RpcStatusCode.Ok, outcome.Status));

        static async Task WriteAndWaitAsync(Note note, IServerStreamWriter<Note> output, ServerCallContext context)
        {
            await output.WriteAsync(note);
            await ReturnWhenCancelledAsync(note, context);
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task Download_WhoseWriteWasCancelled_Fails(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        deployment.Script.Download = static async (note, output, _) =>
        {
            await output.WriteAsync(note);
            await output.WriteAsync(note, new CancellationToken(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        };

        Assert.Equal(RpcStatusCode.Cancelled, (await deployment.ClientOf(way).CallAsync(new Call(RpcMethodKind.ServerStreaming))).Status);
    }

    [Theory(Timeout = Limit)]
    [InlineData(Way.Kestrel, "dispose")]
    [InlineData(Way.Direct, "dispose")]
    [InlineData(Way.Gateway, "dispose")]
    [InlineData(Way.Direct, "complete in a finally block")]
    [InlineData(Way.Kestrel, "too large")]
    [InlineData(Way.Direct, "too large")]
    [InlineData(Way.Gateway, "too large")]
    [InlineData(Way.Gateway, "stop of the gateway")]
    public async Task Upload_ThatBreaks_DoesNotEndForTheHandler(Way way, string cause)
    {
        await using var deployment = await new Deployment
        {
            MapWorker = static app => app.MapGrpcService<GrpcProbe>(),
            ConfigureFront = static builder => builder.Services
                .Configure<RpcNetOptions>(static o => o.Server.DrainTimeout = TimeSpan.FromMilliseconds(1)),
        }.StartAsync();
        var reader = new Reader(deployment.Script);
        using var cancellation = new CancellationTokenSource();
        using var call = deployment.ClientOf(way).Upload(cancellationToken: cancellation.Token);
        await call.RequestStream.WriteAsync(new Note());
        await Eventually.True(() => reader.Messages == 1);
        switch (cause)
        {
            case "dispose":
                call.Dispose();
                break;
            case "complete in a finally block":
                // The last callback runs first, like code that was waiting with the token.
                cancellation.Token.Register(() => call.RequestStream.CompleteAsync());
                await cancellation.CancelAsync();
                break;
            case "too large":
                // Over HTTP/2, grpc-dotnet's client may never finish a write during which the server ends the call.
                var large = new Note { Text = new string('x', 5 << 20) };
                var writing = Xunit.Record.ExceptionAsync(() => call.RequestStream.WriteAsync(large)).AsTask();
                await (way == Way.Direct ? writing : (Task)Task.WhenAny(writing, call.ResponseAsync));
                if (writing.IsCompleted)
                {
                    await call.RequestStream.CompleteAsync();
                }

                break;
            default:
                await deployment.Front.Services.GetRequiredService<IHost>().StopAsync();
                break;
        }

        await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        await Eventually.True(() => deployment.Script.Running == 0);
        Assert.False(reader.HasSeenTheEnd);
    }

    [Theory(Timeout = Limit)]
    [InlineData(Way.Kestrel)]
    [InlineData(Way.Gateway)]
    public async Task Upload_ThatEndsWithinAMessage_Fails(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        var reader = new Reader(deployment.Script);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var site = way == Way.Kestrel ? deployment.Worker : deployment.Front;
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(site.Http2Address, "/doors.v1.Probe/Upload"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([0, 0, 0, 0, 0, 0, 0, 0, 0, 9, 1]) { Headers = { ContentType = new("application/grpc") } },
        };

        using var response = await http.SendAsync(request);

        Assert.Equal(["13"], response.Headers.Concat(response.TrailingHeaders).Single(static h => h.Key == "grpc-status").Value);
        await Eventually.True(() => deployment.Script.Running == 0);
        Assert.False(reader.HasSeenTheEnd);
    }

    [Fact(Timeout = Limit)]
    public async Task HealthWatch_ThatTimesOut_Fails()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddRequestTimeouts(),
            MapFront = static app =>
            {
                app.UseRequestTimeouts();
                app.MapRpcGrpcGateway(Deployment.Target).WithRequestTimeout(TimeSpan.FromMilliseconds(500));
            },
        }.StartAsync();
        using var watch = new Health.HealthClient(deployment.Front.Grpc).Watch(new HealthCheckRequest());

        await Assert.ThrowsAsync<RpcException>(async () => await watch.ResponseStream.ReadAllAsync().CountAsync());
    }

    /// <summary>Continues inside the token's callback, before RpcNet's own callbacks have run.</summary>
    private static Task<Note> ReturnWhenCancelledAsync(Note note, ServerCallContext context)
    {
        var cancelled = new TaskCompletionSource<Note>();
        context.CancellationToken.Register(() => cancelled.SetResult(note));
        return cancelled.Task;
    }

    private sealed class Reader
    {
        public Reader(Script script) => script.Upload = async (input, _) =>
        {
            while (await input.MoveNext())
            {
                Messages++;
            }

            HasSeenTheEnd = true;
            return new Note();
        };

        public int Messages { get; private set; }

        public bool HasSeenTheEnd { get; private set; }
    }
}
