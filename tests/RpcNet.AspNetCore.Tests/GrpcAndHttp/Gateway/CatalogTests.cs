using System.Collections.Concurrent;
using Doors.Protos;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Http;
using RpcNet.Balancing;
using static AspNetCore.Tests.GrpcAndHttp.GrpcCode.InteropTests;

namespace AspNetCore.Tests.GrpcAndHttp.Gateway;

/// <summary>What the gateway asks its workers for all callers.</summary>
public sealed class CatalogTests
{
    private const int Limit = 90_000;

    [Fact(Timeout = Limit)]
    public async Task HttpAnnotations_AreLoggedOnce_WithoutAGrpcCall()
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddGrpcService<GrpcProbe>().AddGrpcService<GrpcShelf>(),
            MapWorker = static _ => { },
        }.StartAsync();

        await Eventually.True(() => deployment.Front.Log.Has(6103));
        await FailsAsync(StatusCode.Unimplemented, new Shelf.ShelfClient(deployment.Front.Grpc).GetAsync(new Note()).ResponseAsync);

        Assert.StartsWith("doors.v1.Shelf has", Assert.Single(deployment.Front.Log.Entries, static e => e.Id.Id == 6103).Text);
    }

    [Fact(Timeout = Limit)]
    public async Task Method_OneServerListsAnotherKind_KeepsThatOfTheMajority()
    {
        await using var deployment = await new Deployment().StartAsync();
        await deployment.AddWorkerAsync();
        var other = await deployment.AddWorkerAsync(static rpc => rpc.AddGrpcService<OtherProbe>());
        var otherId = other.Services.GetRequiredService<RpcNet.Cluster.IClusterMembership>().Local.Id.Value;
        var membership = deployment.Front.Services.GetRequiredService<RpcNet.Cluster.IClusterMembership>();
        await Eventually.True(() => membership.Members.Count(static m => m.HasTag("role", "worker") && m.GetTag("starting") is null) == 3);

        // There's no majority until all three workers have answered, which a call to an unknown method waits for.
        await FailsAsync(StatusCode.Unimplemented, new Shelf.ShelfClient(deployment.Front.Grpc).GetAsync(new Note()).ResponseAsync);
        string? selected = null;
        deployment.Front.Services.GetRequiredService<RpcNet.Cluster.WorkerRegistry>().DecisionMade += (_, decision) =>
        {
            if (decision.Kind == RoutingDecisionKind.Selected)
            {
                selected = decision.Endpoint!.Name;
            }
        };
        List<(string? Server, bool IsRight)> outcomes = [];

        for (var i = 0; i < 30; i++)
        {
            var outcome = await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary).As("ann"));
            outcomes.Add((selected, outcome.Text == "hello"));
        }

        // During their slow start, the workers' shares are random. So each call is judged by its server.
        Assert.Contains(outcomes, static outcome => outcome.IsRight);
        Assert.All(outcomes, outcome => Assert.Equal(outcome.Server != otherId, outcome.IsRight));
    }

    [Fact(Timeout = Limit)]
    public async Task Question_ThatARequestStarts_DoesNotHaveItsToken()
    {
        var requests = new ConcurrentQueue<HttpContext?>();
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddHttpContextAccessor(),
            MapFront = app => app.MapRpcGrpcGateway(Deployment.Target, o => o.AddBearerToken((services, _) =>
            {
                requests.Enqueue(services.GetRequiredService<IHttpContextAccessor>().HttpContext);
                return new("gateway");
            })),
        }.StartAsync();

        Assert.Equal("hello", (await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.Unary).As("ann"))).Text);

        Assert.Null(Assert.Single(requests.Distinct()));
    }

    [Fact(Timeout = Limit)]
    public async Task Service_OfAGatewayForAnotherHost_IsNotShown()
    {
        await using var deployment = await new Deployment
        {
            MapFront = static app =>
            {
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Second");
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Probe").RequireHost("internal.example");
            },
        }.StartAsync();

        var check = new Health.HealthClient(deployment.Front.Grpc).CheckAsync(new HealthCheckRequest { Service = "doors.v1.Probe" });

        await FailsAsync(StatusCode.NotFound, check.ResponseAsync);
    }

    public sealed class GrpcShelf : Shelf.ShelfBase;

    [BindServiceMethod(typeof(OtherProbe), nameof(Bind))]
    public class OtherProbe
    {
        public static void Bind(ServiceBinderBase binder, OtherProbe? service)
        {
            var bytes = Marshallers.Create<byte[]>(static b => b, static b => b);
            var method = new Method<byte[], byte[]>(MethodType.ServerStreaming, "doors.v1.Probe", "Ask", bytes, bytes);
            binder.AddMethod(method, service is null ? null : new ServerStreamingServerMethod<byte[], byte[]>(service.Ask));
        }

        public virtual Task Ask(byte[] request, IServerStreamWriter<byte[]> responses, ServerCallContext context) => Task.CompletedTask;
    }
}
