using System.Net;
using AspNetCore.Tests.GrpcAndHttp.GrpcCode;
using Doors.Protos;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection.V1;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static AspNetCore.Tests.GrpcAndHttp.GrpcCode.InteropTests;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace AspNetCore.Tests.GrpcAndHttp.Gateway;

public sealed class GatewayTests
{
    private const int Limit = 90_000;

    [Theory(Timeout = Limit)]
    [InlineData(Way.Gateway, "doors.v1.Contract", "Ask")]
    [InlineData(Way.Gateway, "rpcnet.Describe", "Methods")]
    [InlineData(Way.Gateway, "rpcnet.Describe", "Grpc")]
    [InlineData(Way.Gateway, "RpcNet.Health", "Check")]
    [InlineData(Way.Gateway, "rpcnet.Gateway", "Unary")]
    [InlineData(Way.Gateway, "grpc.health.v1.Health", "Other")]
    [InlineData(Way.Direct, "doors.v1.Contract", "Ask")]
    public async Task AnythingButAGrpcService_IsUnimplemented(Way way, string service, string name)
    {
        await using var deployment = await new Deployment { MapFront = static app => app.MapRpcGrpcGateway(Deployment.Target) }.StartAsync();

        // It's valid MessagePack for these methods: an empty text.
        await FailsAsync(StatusCode.Unimplemented, CallAsync(deployment.ChannelOf(way), service, name, [0xa0]));

        Assert.Equal(0, deployment.Script.Started);
    }

    [Theory(Timeout = Limit)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task NegativePushback_StopsTheRetriesOfTheCallerAndOfTheGateway(bool isIdempotent)
    {
        await using var deployment = await new Deployment().StartAsync();
        deployment.Script.OnCall = static (_, _) =>
            throw new RpcFaultException(RpcStatusCode.Unavailable, "Not again.") { Trailers = { { "grpc-retry-pushback-ms", "-1" } } };
        var probe = new Probe.ProbeClient(deployment.Front.Grpc);

        var call = isIdempotent ? probe.ReadAsync(new Note()) : probe.AskAsync(new Note());
        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);

        Assert.Equal(("-1", 1), (failure.Trailers.GetValue("grpc-retry-pushback-ms"), deployment.Script.Started));
    }

    [Fact(Timeout = Limit)]
    public async Task MalformedMessage_IsInvalidArgument()
    {
        await using var deployment = await new Deployment().StartAsync();

        await FailsAsync(StatusCode.InvalidArgument, CallAsync(deployment.Front.Grpc, "doors.v1.Probe", "Ask", [0x0a, 0x7f]));
    }

    [Fact(Timeout = Limit)]
    public async Task Service_OfAWorkerThatJoinsLater_IsReachedAndListed()
    {
        await using var deployment = await new Deployment().StartAsync();
        var second = new Second.SecondClient(deployment.Front.Grpc);
        await FailsAsync(StatusCode.Unimplemented, second.AskAsync(new Note()).ResponseAsync);

        var newer = await deployment.AddWorkerAsync(static rpc => rpc.AddGrpcService<GrpcSecond>());

        for (var i = 0; i < 10; i++)
        {
            Assert.Equal("a", (await second.AskAsync(new Note { Text = "a" })).Text);
            Assert.Equal("hello", (await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary))).Text);
        }

        Assert.Equal(["doors.v1.Probe", "doors.v1.Second"], await ListAsync(deployment));
        var files = await ReflectAsync(deployment, new ServerReflectionRequest { FileContainingSymbol = "doors.v1.Probe" });
        Assert.Contains("notes.proto", files.FileDescriptorResponse.FileDescriptorProto.Select(static f => Google.Protobuf.Reflection.FileDescriptorProto.Parser.ParseFrom(f).Name));

        // Clients don't retry Unimplemented, which is what the remaining worker answers.
        await newer.Services.GetRequiredService<IHost>().StopAsync();
        await FailsAsync(StatusCode.Unavailable, second.AskAsync(new Note()).ResponseAsync);
    }

    [Theory(Timeout = Limit)]
    [InlineData(typeof(AuthorizeAttribute))]
    [InlineData(typeof(OwnRequirement))]
    public async Task Gateways_ExposeOnlyWhatTheyName_EachWithItsConventions(Type rule)
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().AddGrpcService<GrpcSecond>(),
            ConfigureFront = static builder => builder.Services.AddAuthorization().AddAuthentication().AddBearerToken(),
            MapFront = app =>
            {
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Probe");
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Second").WithMetadata(Activator.CreateInstance(rule)!);
                Assert.Throws<InvalidOperationException>(() => app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Probe"));
                Assert.Throws<ArgumentException>(() => app.MapRpcGrpcGateway(Deployment.Target, "rpcnet.Admin"));
            },
        }.StartAsync();

        Assert.Equal("hello", (await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary))).Text);
        await FailsAsync(StatusCode.Unauthenticated, new Second.SecondClient(deployment.Front.Grpc).AskAsync(new Note()).ResponseAsync);
        Assert.Equal(["doors.v1.Probe"], await ListAsync(deployment));
    }

    [Fact(Timeout = Limit)]
    public async Task OtherRequests_StayWithTheApplication()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddCors().AddGrpc(),
            MapFront = static app =>
            {
                app.UseCors();
                app.MapGrpcService<GrpcSecond>();
                app.MapRpcGrpcGateway(Deployment.Target).RequireCors(static p => p.WithOrigins("https://shop.example").AllowAnyHeader().AllowAnyMethod());
                app.MapPost("/{a}/{b}/c", static () => "own");
            },
        }.StartAsync();
        using var preflight = new HttpRequestMessage(HttpMethod.Options, "/doors.v1.Probe/Ask")
        {
            Headers = { { "Origin", "https://shop.example" }, { "Access-Control-Request-Method", "POST" }, { "Access-Control-Request-Headers", "content-type,x-grpc-web" } },
        };

        Assert.Equal(HttpStatusCode.NotFound, (await deployment.Front.Http.GetAsync("/any/thing")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await deployment.Front.Http.PostAsync("/doors.v1.Probe/Ask", new StringContent("{}"))).StatusCode);
        Assert.Equal(["https://shop.example"], (await deployment.Front.Http.SendAsync(preflight)).Headers.GetValues("Access-Control-Allow-Origin"));
        Assert.Equal("a", (await new Second.SecondClient(deployment.Front.Grpc).AskAsync(new Note { Text = "a" })).Text);
        Assert.Equal("hello", (await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary))).Text);
    }

    [Fact(Timeout = Limit)]
    public async Task Health_FollowsTheWorkers()
    {
        var isHealthy = true;
        await using var deployment = await new Deployment
        {
            ConfigureWorker = builder => builder.Services.AddRpcNet().AddHealthService().Services.AddHealthChecks()
                .AddCheck("database", () => isHealthy ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(), ["doors.v1.Probe"]),
        }.StartAsync();
        var health = new Health.HealthClient(deployment.Front.Grpc);

        // The gateway may not have heard of the worker yet.
        await Eventually.True(() => health.Check(new HealthCheckRequest()).Status == ServingStatus.Serving);
        using var watch = health.Watch(new HealthCheckRequest { Service = "doors.v1.Probe" });

        Assert.Equal(ServingStatus.Serving, (await health.CheckAsync(new HealthCheckRequest())).Status);
        await FailsAsync(StatusCode.NotFound, health.CheckAsync(new HealthCheckRequest { Service = "doors.v1.Contract" }).ResponseAsync);
        Assert.Equal((true, ServingStatus.Serving), (await watch.ResponseStream.MoveNext(), watch.ResponseStream.Current.Status));
        isHealthy = false;
        Assert.Equal((true, ServingStatus.NotServing), (await watch.ResponseStream.MoveNext(), watch.ResponseStream.Current.Status));
    }

    [Fact(Timeout = Limit)]
    public async Task Target_WithoutServers_IsUnavailableAndLogged()
    {
        await using var deployment = await new Deployment { MapFront = static app => app.MapRpcGrpcGateway("cluster:role=none") }.StartAsync();

        var outcome = await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary));

        Assert.Equal((RpcStatusCode.Unavailable, "The service is unavailable."), (outcome.Status, outcome.Text));
        Assert.True(deployment.Front.Log.Has(6101));
        Assert.Equal(ServingStatus.NotServing, (await new Health.HealthClient(deployment.Front.Grpc).CheckAsync(new HealthCheckRequest { Service = "doors.v1.Probe" })).Status);
    }

    [Fact(Timeout = Limit)]
    public async Task Service_WithAWrongName_IsLogged()
    {
        await using var deployment = await new Deployment { MapFront = static app => app.MapRpcGrpcGateway(Deployment.Target, "Probe") }.StartAsync();

        Assert.Equal(RpcStatusCode.Unimplemented, (await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary))).Status);
        Assert.EndsWith("They have: doors.v1.Probe", Assert.Single(deployment.Front.Log.Entries, static e => e.Id.Id == 6102).Text);
    }

    private static Task<byte[]> CallAsync(ChannelBase channel, string service, string name, byte[] request)
    {
        var bytes = Marshallers.Create(static (byte[] b) => b, static b => b);
        return channel.CreateCallInvoker().AsyncUnaryCall(new Method<byte[], byte[]>(MethodType.Unary, service, name, bytes, bytes), null, default, request).ResponseAsync;
    }

    [Theory(Timeout = Limit)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reflection_InProduction_DescribesOnlyGatewaysThatAskForIt(bool asks)
    {
        await using var deployment = await new Deployment
        {
            Environment = Environments.Production,
            Serve = static rpc => rpc.AddGrpcService<GrpcProbe>().AddGrpcService<GrpcSecond>(),
            MapWorker = static _ => { },
            MapFront = app =>
            {
                app.MapRpcGrpcGateway(Deployment.Target);
                var second = app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Second");
                if (asks)
                {
                    second.WithGrpcReflection();
                }
            },
        }.StartAsync();
        if (asks)
        {
            Assert.Equal(["doors.v1.Second"], await ListAsync(deployment));
            return;
        }

        using var current = new ServerReflection.ServerReflectionClient(deployment.Front.Grpc).ServerReflectionInfo();
        await FailsAsync(StatusCode.Unimplemented, current.ResponseStream.MoveNext());
        using var alpha = new global::Grpc.Reflection.V1Alpha.ServerReflection.ServerReflectionClient(deployment.Front.Grpc).ServerReflectionInfo();
        await FailsAsync(StatusCode.Unimplemented, alpha.ResponseStream.MoveNext());
    }

    private static async Task<ServerReflectionResponse> ReflectAsync(Deployment deployment, ServerReflectionRequest request)
    {
        using var call = new ServerReflection.ServerReflectionClient(deployment.Front.Grpc).ServerReflectionInfo();
        await call.RequestStream.WriteAsync(request);
        await call.RequestStream.CompleteAsync();
        return await call.ResponseStream.ReadAllAsync().SingleAsync();
    }

    private static async Task<IEnumerable<string>> ListAsync(Deployment deployment) =>
        (await ReflectAsync(deployment, new ServerReflectionRequest { ListServices = "" })).ListServicesResponse.Service.Select(static s => s.Name).Where(static n => !n.StartsWith("grpc."));

    private sealed class OwnRequirement : IAuthorizationRequirementData
    {
        public IEnumerable<IAuthorizationRequirement> GetRequirements() => [new DenyAnonymousAuthorizationRequirement()];
    }
}
