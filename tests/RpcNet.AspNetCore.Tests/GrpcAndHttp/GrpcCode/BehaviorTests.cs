using System.ComponentModel;
using Doors.Protos;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.Http;
using RpcNet.Testing;
using static AspNetCore.Tests.GrpcAndHttp.GrpcCode.InteropTests;

namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

/// <summary>What gRPC code relies on beyond the interop cases, side by side with Kestrel.</summary>
public sealed class BehaviorTests
{
    private const int Limit = 90_000;

    public static TheoryData<Way> Ways => [Way.Kestrel, Way.Direct, Way.Gateway];

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task Headers_ArriveBeforeAnyMessage(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        var client = deployment.ClientOf(way);
        foreach (var sent in new Metadata[] { new() { { "part", "head" } }, [] })
        {
            deployment.Script.OnGrpcCall = async context =>
            {
                await context.WriteResponseHeadersAsync(sent);
                await Assert.ThrowsAsync<InvalidOperationException>(() => context.WriteResponseHeadersAsync([]));
                await Task.Delay(Timeout.Infinite, context.CancellationToken);
            };
            using var unary = client.AskAsync(new Note());
            using var download = client.Download(new Note());
            using var upload = client.Upload();
            using var duplex = client.Converse();

            var received = await Task.WhenAll(unary.ResponseHeadersAsync, download.ResponseHeadersAsync, upload.ResponseHeadersAsync, duplex.ResponseHeadersAsync);

            Assert.All(received, headers => Assert.Equal(sent.GetValue("part"), headers.GetValue("part")));
            Assert.Throws<InvalidOperationException>(() => unary.GetStatus());
            await Eventually.True(() => deployment.Script.Running == 4);
            Array.ForEach<IDisposable>([unary, download, upload, duplex], static call => call.Dispose());
            await Eventually.True(() => deployment.Script.Running == 0);
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task Message_ChangedAfterItsWrite_ArrivesAsItWas(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        deployment.Script.Converse = static async (input, output, _) =>
        {
            var reused = new Note();
            await foreach (var note in input.ReadAllAsync())
            {
                reused.Text = note.Text;
                await output.WriteAsync(reused);
                reused.Text = "changed";
            }
        };
        using var call = deployment.ClientOf(way).Converse();
        var reading = call.ResponseStream.ReadAllAsync().Select(static n => n.Text).ToListAsync();
        var sent = new Note { Body = ByteString.CopyFrom(new byte[1000]) };
        for (var i = 0; i < 2000; i++)
        {
            sent.Text = $"{i}";
            await call.RequestStream.WriteAsync(sent);
        }

        await call.RequestStream.CompleteAsync();

        Assert.Equal(Enumerable.Range(0, 2000).Select(static i => $"{i}"), await reading);
        await Assert.ThrowsAnyAsync<Exception>(() => call.RequestStream.WriteAsync(sent));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task RichStatus_AfterMessages_ArrivesWithAllTrailers(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        deployment.Script.Download = static async (note, output, context) =>
        {
            await output.WriteAsync(note);
            context.ResponseTrailers.Add("cost", "7");
            throw new Google.Rpc.Status { Code = (int)StatusCode.Aborted, Message = "lost", Details = { Any.Pack(new Google.Rpc.ErrorInfo { Reason = "RACE" }) } }.ToRpcException();
        };
        using var call = deployment.ClientOf(way).Download(new Note());

        Assert.True(await call.ResponseStream.MoveNext());
        var failure = await FailsAsync(StatusCode.Aborted, call.ResponseStream.MoveNext());

        Assert.Equal(("lost", "RACE", "7"), (failure.Status.Detail, failure.GetRpcStatus()!.GetDetail<Google.Rpc.ErrorInfo>().Reason, call.GetTrailers().GetValue("cost")));
    }

    /// <summary>Each writer has its own connection. Kestrel closes one if a frame of a stream follows that stream's reset.</summary>
    [Theory(Timeout = Limit)]
    [InlineData(Way.Kestrel, false)]
    [InlineData(Way.Kestrel, true)]
    [InlineData(Way.Direct, false)]
    [InlineData(Way.Direct, true)]
    [InlineData(Way.Gateway, false)]
    [InlineData(Way.Gateway, true)]
    public async Task Writer_OfACallThatHasFailed_GetsItsStatus(Way way, bool isDuplex)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        deployment.Script.OnGrpcCall = static _ => throw new RpcException(new Status(StatusCode.NotFound, "gone"));
        var client = deployment.ClientOf(way);
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => client.Ask(new Note())).StatusCode);
        using var upload = isDuplex ? null : client.Upload();
        using var duplex = isDuplex ? client.Converse() : null;

        var failure = await Assert.ThrowsAsync<RpcException>(() => WriteForeverAsync(upload?.RequestStream ?? duplex!.RequestStream));

        // grpc-dotnet's own client says Cancelled if the call ends in the middle of a write.
        Assert.True(failure.StatusCode == StatusCode.NotFound || (way != Way.Direct && failure.StatusCode == StatusCode.Cancelled), failure.Message);
        await FailsAsync(StatusCode.NotFound, (Task?)upload?.ResponseAsync ?? duplex!.ResponseStream.MoveNext());
    }

    [Fact(Timeout = Limit)]
    public async Task Writer_ThatHasNotReadTheResponses_GetsTheStatusAndKeepsThem()
    {
        await using var deployment = await GrpcFixture.StartAsync();
        deployment.Script.Converse = static async (_, output, _) =>
        {
            for (var i = 0; i < 100; i++)
            {
                await output.WriteAsync(new Note());
            }

            throw new RpcException(new Status(StatusCode.NotFound, "gone"));
        };
        using var duplex = deployment.ClientOf(Way.Direct).Converse();

        await FailsAsync(StatusCode.NotFound, WriteForeverAsync(duplex.RequestStream));
        Assert.Equal(100, await duplex.ResponseStream.ReadAllAsync().Take(100).CountAsync());
    }

    [Theory(Timeout = Limit)]
    [InlineData(Way.Direct)]
    [InlineData(Way.Gateway)]
    public async Task Handler_WhoseClientDoesNotRead_IsHeldBack_AndEndsWithTheCall(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        var (written, large) = (0, new Note { Body = ByteString.CopyFrom(new byte[500_000]) });
        deployment.Script.Download = async (_, output, _) =>
        {
            for (; written < 2000; written++)
            {
                await output.WriteAsync(large);
            }
        };
        var client = deployment.ClientOf(way);
        await client.NotOverriddenAsync(new Note()).ResponseHeadersAsync;
        using var call = client.Download(new Note(), deadline: DateTime.UtcNow.AddSeconds(1));

        await Eventually.True(() => deployment.Script is { Started: 1, Running: 0 });

        Assert.InRange(written, 0, 100);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task Interceptors_OfAddGrpc_RunInOrderAroundTheService(Way way)
    {
        var steps = new List<string>();
        await using var deployment = await GrpcFixture.StartAsync(builder => builder.Services
            .AddGrpc(o => o.Interceptors.Add<Recording>("common", steps))
            .AddServiceOptions<GrpcProbe>(o => o.Interceptors.Add<Recording>("own", steps)));
        deployment.Script.OnGrpcCall = context => Task.Run(() => steps.Add($"service after {context.UserState["last"]}"));
        var client = deployment.ClientOf(way);
        foreach (var call in DoorMatrixTests.CallsOf(Door.Grpc))
        {
            steps.Clear();

            Assert.Equal("hello", (await client.CallAsync(call)).Text);
            Assert.Equal(["common", "own", "service after own", "own disposed", "common disposed"], steps);
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task Context_HasTheCallAndAnHttpContext(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync(static builder => builder.Services.AddHttpContextAccessor().AddGrpc(static o => o.EnableDetailedErrors = true));
        deployment.Script.OnGrpcCall = context =>
        {
            var http = context.GetHttpContext();
            Assert.Equal(("/doors.v1.Probe/Ask", "/doors.v1.Probe/Ask", "acme"), (context.Method, http.Request.Path.Value, http.Request.Headers["tenant"].ToString()));
            Assert.Same(http, http.RequestServices.GetRequiredService<IHttpContextAccessor>().HttpContext);
            Assert.Equal(way == Way.Kestrel ? null : "ann", http.User.Identity?.Name);
            Assert.Equal(way == Way.Direct, context.AuthContext.IsPeerAuthenticated);
            Assert.StartsWith("ipv", context.Peer);
            Assert.InRange(context.Deadline, DateTime.UtcNow.AddMinutes(9), DateTime.UtcNow.AddMinutes(11));
            http.Response.Headers["served-by"] = "a";
            throw new InvalidOperationException("all is as expected");
        };

        var outcome = await deployment.ClientOf(way).CallAsync(new Call(RpcMethodKind.Unary) { Headers = { ["tenant"] = "acme" }, Timeout = TimeSpan.FromMinutes(10) }.As("ann"));

        Assert.EndsWith("InvalidOperationException: all is as expected", outcome.Text);
        Assert.Equal((RpcStatusCode.Unknown, "a"), (outcome.Status, outcome.Headers["served-by"]));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Ways))]
    public async Task HttpContext_HasItsEndpoint_RunsItsCallbacks_AndAborts(Way way)
    {
        var steps = new List<string>();
        await using var deployment = await GrpcFixture.StartAsync(static builder => builder.Services.AddGrpc(static o => o.MaxReceiveMessageSize = 1000));
        deployment.Script.OnGrpcCall = context =>
        {
            var http = context.GetHttpContext();
            var metadata = http.GetEndpoint()!.Metadata;
            http.Response.RegisterForDispose(new Recording($"{metadata.GetMetadata<GrpcMethodMetadata>()!.Method.Name} {metadata.GetMetadata<DescriptionAttribute>()!.Description}", steps));
            http.Response.OnStarting(() => Task.FromResult(http.Response.Headers["late"] = "yes"));
            if (context.RequestHeaders.Get("abort") is not null)
            {
                http.Abort();
            }

            return Task.CompletedTask;
        };
        var client = deployment.ClientOf(way);
        foreach (var call in DoorMatrixTests.CallsOf(Door.Grpc))
        {
            Assert.Equal("yes", (await client.CallAsync(call)).Headers["late"]);
            await Eventually.True(() => steps.Count == (int)call.Kind + 1);
        }

        Assert.Equal(["Ask method disposed", "Download class disposed", "Upload class disposed", "Converse class disposed"], steps);
        Assert.Equal(RpcStatusCode.Internal, (await client.CallAsync(new Call(RpcMethodKind.Unary) { Headers = { ["abort"] = "" } })).Status);
        Assert.True(deployment.Worker.Log.Has(6110));
    }

    [Fact(Timeout = Limit)]
    public async Task Client_HasItsInterceptorsAndCredentials()
    {
        var steps = new List<string>();
        await using var deployment = await new Deployment
        {
            ConfigureFront = builder => builder.Services.AddRpcGrpcClient<Probe.ProbeClient>(Deployment.Target, "named")
                .AddInterceptor(_ => new Recording("outer", steps))
                .AddInterceptor(_ => new Recording("inner", steps))
                .AddCallCredentials(static async (context, headers) =>
                {
                    await Task.Yield();
                    headers.Add("authorization", $"Bearer {context.MethodName}");
                }),
        }.StartAsync();
        deployment.Script.Ask = static (_, context) => Task.FromResult(new Note { Text = $"{context.GetHttpContext().User.Identity!.Name} {context.RequestHeaders.GetValue("key")}" });
        var client = deployment.Front.Services.GetRequiredKeyedService<Probe.ProbeClient>("named");
        var key = CallCredentials.FromInterceptor(static (_, headers) => Task.Run(() => headers.Add("key", "1")));
        var stuck = CallCredentials.FromInterceptor(static (_, _) => new TaskCompletionSource().Task);

        Assert.Equal("Ask 1", (await client.AskAsync(new Note(), new CallOptions(credentials: key))).Text);
        Assert.Equal(["outer", "inner"], steps);
        await FailsAsync(StatusCode.DeadlineExceeded, client.AskAsync(new Note(), new CallOptions(deadline: DateTime.UtcNow.AddMilliseconds(50), credentials: stuck)).ResponseAsync);
    }

    [Fact(Timeout = Limit)]
    public async Task Client_GetsItsTokenFromTheCallersScope()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddScoped<List<string>>(static _ => [])
                .AddRpcGrpcClient<Probe.ProbeClient>(Deployment.Target)
                .AddBearerToken(static (services, _) => new(services.GetRequiredService<List<string>>().Single())),
        }.StartAsync();
        string? seen = null;
        deployment.Script.OnCall = (call, _) => Task.FromResult(seen = call.User.Identity!.Name);
        foreach (var call in DoorMatrixTests.CallsOf(Door.Grpc))
        {
            await using var scope = deployment.Front.Services.CreateAsyncScope();
            scope.ServiceProvider.GetRequiredService<List<string>>().Add($"{call.Kind}");

            await scope.ServiceProvider.GetRequiredService<Probe.ProbeClient>().CallAsync(call);

            Assert.Equal($"{call.Kind}", seen);
        }
    }

    [Fact(Timeout = Limit)]
    public async Task Service_InAHostWithoutAWebServer_Works()
    {
        await using var host = await RpcTestHost.StartAsync(static builder =>
        {
            builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
            builder.Services.AddRpcNet().AddValidation().AddGrpcService<GrpcSecond>();
        });

        Assert.Equal("a", new Second.SecondClient(RpcNet.Grpc.GrpcChannelExtensions.AsGrpcChannel(host.Channel)).Ask(new Note { Text = "a" }).Text);
    }

    [Fact]
    public void Registration_OfTheWrongKind_IsExplained()
    {
        var services = new ServiceCollection();

        Assert.Contains("isn't a gRPC service", Assert.Throws<InvalidOperationException>(() => services.AddRpcNet().AddGrpcService<Contract>()).Message);
        Assert.Contains("AddFilter", Assert.Throws<InvalidOperationException>(() => services.AddRpcClient<IContract>().AddInterceptor<Recording>()).Message);
    }

    private static async Task WriteForeverAsync(IClientStreamWriter<Note> input)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!limit.IsCancellationRequested)
        {
            await input.WriteAsync(new Note { Body = ByteString.CopyFrom(new byte[10_000]) });
        }
    }

    public sealed class Recording(string name, List<string> steps) : Interceptor, IDisposable
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            steps.Add(name);
            return continuation(request, context);
        }

        public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
            continuation(request, Enter(context));

        public override Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
            IAsyncStreamReader<TRequest> requestStream, ServerCallContext context, ClientStreamingServerMethod<TRequest, TResponse> continuation) => continuation(requestStream, Enter(context));

        public override Task ServerStreamingServerHandler<TRequest, TResponse>(
            TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
            continuation(request, responseStream, Enter(context));

        public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
            IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
            continuation(requestStream, responseStream, Enter(context));

        public void Dispose() => steps.Add($"{name} disposed");

        private ServerCallContext Enter(ServerCallContext context)
        {
            steps.Add(name);
            context.UserState["last"] = name;
            return context;
        }
    }
}
