using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>A body that never ends is its sender's problem, so the web server has no error to log.</summary>
[Tier(Tier.CI)]
public sealed class BrokenBodyTests
{
    private const int Length = 900_000;

    public static IEnumerable<ITheoryDataRow> Bodies => TestRun.Rows(new MatrixTheoryData<string, bool, bool>(
        ["local Ask", "local Upload", "forwarded Ask", "forwarded Upload", "forwarded gRPC"], [false, true], [false, true]));

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Bodies))]
    public async Task Body_ThatIsAbandonedOrEnded_LeavesNoErrorInTheLog(string door, bool isChunked, bool isAbandoned)
    {
        await using var deployment = await new Deployment
        {
            ConfigureWorker = Configure,
            ConfigureFront = Configure,
            MapWorker = Map,
            MapFront = app =>
            {
                Map(app);
                app.MapRpcGrpcGateway(Deployment.Target);
            },
        }.StartAsync();
        var site = door.StartsWith("local", StringComparison.Ordinal) ? deployment.Worker : deployment.Front;
        var method = door.Split(' ')[1];
        await deployment.CallAsync(Door.GrpcWeb, new Call(RpcMethodKind.Unary));
        site.Log.Clear();

        using var first = await BeginAsync();
        if (isAbandoned)
        {
            await Task.Delay(200, TestContext.Current.CancellationToken);
        }
        else
        {
            // One body needs the memory of the other. Uploads meet their request timeout instead.
            using var second = await BeginAsync();
            var answers = new[] { first, second }.Select(static c => new StreamReader(c.GetStream()).ReadLineAsync());
            Assert.Matches("HTTP/1.1 (200|50[34])", await await Task.WhenAny(answers));
        }

        first.Close();
        await Eventually.True(() => Count("ConnectionStop") >= (isAbandoned ? 1 : 2));

        Assert.All(site.Log.Exceptions, static e => Assert.False(e.Contains("Reading is already in progress"), e));

        int Count(string name) => site.Log.Entries.Count(e => e.Id.Name == name);

        void Configure(WebApplicationBuilder builder)
        {
            builder.Configuration["RpcNet:Server:MaxArrivingBytes"] = $"{1 << 20}";
            builder.Logging.AddFilter("Microsoft.AspNetCore.Server.Kestrel.Connections", LogLevel.Debug);
            builder.Services.AddRequestTimeouts();
        }

        void Map(WebApplication app)
        {
            app.UseRequestTimeouts();
            app.MapRpcService<IContract>(static m => m.Name == "Ask");
            app.MapRpcService<IContract>(static m => m.Name == "Upload").WithRequestTimeout(TimeSpan.FromSeconds(1));
        }

        async Task<TcpClient> BeginAsync()
        {
            var (path, type) = method == "gRPC" ? ("Probe/Ask", "grpc-web") : ($"Contract/{method}", "json");
            var framing = isChunked ? $"Transfer-Encoding: chunked\r\n\r\n{Length:x}" : $"Content-Length: {Length}\r\n";
            var head = $"POST /doors.v1.{path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/{type}\r\n{framing}\r\n";
            var body = new byte[Length / 2];
            BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), Length - 5);
            var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, site.Http.BaseAddress!.Port);
            await client.GetStream().WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. body]);
            return client;
        }
    }

    /// <summary>Kestrel keeps its buffers in pinned memory, with a pool for each port.</summary>
    [Theory(Timeout = 120_000)]
    [InlineData("Contract/Ask", "application/json")]
    [TierData(Tier.Nightly, "Probe/Ask", "application/grpc")]
    [InlineData("Probe/Upload", "application/grpc")]
    public Task Bodies_ThatAreResetInHttp2_LeaveNeitherErrorsNorBuffers(string path, string type) => CappedProcess.RunAsync(512, async () =>
    {
        await using var deployment = await new Deployment().StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = deployment.Front.Http2Address };
        using var leave = new CancellationTokenSource();
        var body = new byte[3_000_000];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), body.Length);
        List<Task> calls = [];
        for (var i = 0; i < 16; i++)
        {
            var content = new Unfinished(body) { Headers = { ContentType = new(type), ContentLength = body.Length + 5 } };
            var request = new HttpRequestMessage(HttpMethod.Post, $"/doors.v1.{path}")
            {
                Content = content,
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            calls.Add(http.SendAsync(request, leave.Token));
            await content.Sent.Task;
        }

        Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary))).Status);
        await leave.CancelAsync();
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Eventually.True(() => deployment.Front.Log.Entries.Count(static e => e.Text.StartsWith("Request finished")) > calls.Count);

        Assert.DoesNotContain(deployment.Front.Log.Entries, static e => e.Id.Name == "ApplicationError");
        GC.Collect();
        Assert.InRange(GC.GetGCMemoryInfo().GenerationInfo[^1].SizeAfterBytes, 0, 24 << 20);
    });

    private sealed class Unfinished(byte[] part) : HttpContent
    {
        public TaskCompletionSource Sent { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            await stream.WriteAsync(part, cancellationToken);
            await stream.FlushAsync(cancellationToken);
            Sent.SetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
