using Doors.Protos;
using Grpc.Core;
using Microsoft.AspNetCore.Authorization;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>Between a door and an agent, only harmless headers cross, and those that the application names.</summary>
public sealed class AgentBorderTests
{
    private const string Agents = "agents:role=worker";

    private static readonly string[] OfRequests =
        ["authorization", "x-api-key", "x-csrf-token", "x-ms-token-aad-access-token", "referer", "tenant", "accept-language"];

    private static readonly string[] OfResponses =
        ["set-cookie", "access-control-allow-origin", "x-accel-redirect", "clear-site-data", "refresh", "tenant", "etag"];

    [Theory(Timeout = 90_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Headers_InBothDirections_CrossOnlyIfHarmlessOrNamed(bool fails)
    {
        await using var d = await StartAsync(static app =>
        {
            app.MapRpcService<IContract>();
            app.MapRpcGrpcGateway(Agents, static o => o.ForwardMetadata("tenant"));
        });
        var arrived = "";
        d.Script.OnCall = (call, _) =>
        {
            arrived = string.Join(' ', OfRequests.Where(key => call.RequestMetadata[key] is not null));
            AddAnswer(call.ResponseMetadata);
            return fails ? throw CreateFault() : Task.FromResult(AddAnswer(call.Trailers));
        };
        foreach (var door in (Door[])[Door.HttpForwarded, Door.Gateway, Door.GrpcWeb])
        {
            foreach (var call in DoorMatrixTests.CallsOf(door))
            {
                var outcome = await d.CallAsync(door, call with { Headers = OfRequests.ToDictionary(static key => key, static _ => "x") });

                Assert.Equal((door, call.Kind, fails ? "No." : call.Text), (door, call.Kind, outcome.Text));
                Assert.Equal((door, call.Kind, "tenant accept-language"), (door, call.Kind, arrived));
                Assert.Equal((door, call.Kind, "tenant etag"), (door, call.Kind, ListReturned(outcome)));
            }
        }
    }

    [Fact(Timeout = 90_000)]
    public async Task Fault_OfAnAgent_CanBeReadByItsCaller_ButEscapesWithoutOtherTrailers()
    {
        await using var d = await StartAsync(
            static app =>
            {
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway("cluster:role=front");
            },
            static rpc => rpc.AddCluster(static c => c.Tags["role"] = "front").AddService<IContract, Relay>().AddGrpcService<GrpcRelay>());
        d.Script.OnCall = static (_, _) => throw CreateFault();
        var ask = new Call(RpcMethodKind.Unary);

        foreach (var door in (Door[])[Door.Contract, Door.Grpc])
        {
            Assert.Equal((door, string.Join(' ', OfResponses)), (door, ListReturned(await d.CallAsync(door, ask))));
        }

        // The front end's own services handle these calls.
        foreach (var door in (Door[])[Door.HttpForwarded, Door.Gateway])
        {
            Assert.Equal((door, "tenant etag"), (door, ListReturned(await d.CallAsync(door, ask))));
        }
    }

    [Fact(Timeout = 90_000)]
    public async Task Answer_ThatAnAgentsRuleHasAllowed_IsNotCachedForStrangers()
    {
        var policy = new AuthorizationPolicyBuilder()
            .RequireAssertion(static c => ((RpcCallContext)c.Resource!).RequestMetadata["user-agent"] is null or "kiosk").Build();
        await using var d = await StartAsync(
            static app =>
            {
                app.UseOutputCache();
                app.MapRpcService<IContract>().CacheOutput(new CacheEverything());
            },
            static rpc => rpc.Services.AddOutputCache(),
            agent => agent.Services.Configure<AuthorizationOptions>(o => o.FallbackPolicy = policy));

        var allowed = await d.CallAsync(Door.HttpForwarded, new Call(RpcMethodKind.Unary) { Headers = new() { ["user-agent"] = "kiosk" } });
        var other = await d.CallAsync(Door.HttpForwarded, new Call(RpcMethodKind.Unary) { Headers = new() { ["user-agent"] = "other" } });

        Assert.Equal((RpcStatusCode.Ok, RpcStatusCode.Unauthenticated), (allowed.Status, other.Status));
    }

    private static RpcMetadata AddAnswer(RpcMetadata metadata)
    {
        Array.ForEach(OfResponses, key => metadata.Add(key, key == "etag" ? "\"1\"" : "a=b"));
        return metadata;
    }

    private static RpcFaultException CreateFault() => new(RpcStatusCode.NotFound, "No.") { Trailers = AddAnswer([]) };

    private static string ListReturned(Outcome outcome) => string.Join(' ', OfResponses.Where(outcome.Headers.ContainsKey));

    private static async Task<Deployment> StartAsync(
        Action<WebApplication> map, Action<IRpcNetBuilder>? serve = null, Action<WebApplicationBuilder>? configureAgent = null)
    {
        var d = await new Deployment
        {
            HasAgents = true,
            ConfigureWorker = configureAgent,
            MapWorker = static _ => { },
            ConfigureFront = builder =>
            {
                builder.Services.AddRpcClient<IContract>(Agents).ForwardMetadata("tenant");
                builder.Services.AddRpcGrpcClient<Probe.ProbeClient>(Agents).ForwardMetadata("tenant");
                serve?.Invoke(builder.Services.AddRpcNet());
            },
            MapFront = map,
        }.StartAsync();
        await d.Front.Services.GetRequiredService<IContract>().WithCallOptions(new() { WaitForReady = true }).AskAsync("");
        return d;
    }

    private sealed class Relay(IServiceProvider services) : IContract
    {
        private IContract Agent => services.GetRequiredService<IContract>();

        public Task<string> AskAsync(string text, CancellationToken cancellationToken) => Agent.AskAsync(text, cancellationToken);

        public Task<string> ReadAsync(string text, CancellationToken cancellationToken) => Agent.ReadAsync(text, cancellationToken);

        public IAsyncEnumerable<string> DownloadAsync(string text, CancellationToken cancellationToken) =>
            Agent.DownloadAsync(text, cancellationToken);

        public Task<string> UploadAsync(Stream body, CancellationToken cancellationToken) => Agent.UploadAsync(body, cancellationToken);

        public IAsyncEnumerable<string> ConverseAsync(IAsyncEnumerable<string> texts, CancellationToken cancellationToken) =>
            Agent.ConverseAsync(texts, cancellationToken);
    }

    private sealed class GrpcRelay(Probe.ProbeClient agent) : Probe.ProbeBase
    {
        public override Task<Note> Ask(Note request, ServerCallContext context) => agent.AskAsync(request).ResponseAsync;
    }
}
