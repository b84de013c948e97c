using Grpc.Core;
using Grpc.Health.V1;
using RpcNet.Balancing;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace RpcNet.Grpc.Gateway;

/// <summary>gRPC's health service. A service is serving if a server that has it answers, and isn't unhealthy by its own health checks.</summary>
internal sealed class GatewayHealth(GatewayRoutes routes, TimeProvider time, CancellationToken stopping) : Health.HealthBase
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);
    private static readonly RpcCallOptions Question = new() { Timeout = TimeSpan.FromSeconds(2) };
    private static readonly RpcUnaryMethod<string, string> ServerHealth = new("rpcnet.Health", "Check", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());

    public override async Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        await FindStatusAsync(request.Service, context).ConfigureAwait(false) is not ServingStatus.ServiceUnknown and var status
            ? new HealthCheckResponse { Status = status }
            : throw new RpcException(new Status(StatusCode.NotFound, "The service is unknown."));

    public override async Task Watch(HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        for (ServingStatus? last = null; ;)
        {
            var isStopping = stopping.IsCancellationRequested;
            var status = await FindStatusAsync(request.Service, context).ConfigureAwait(false);
            if (status != last)
            {
                await responseStream.WriteAsync(new HealthCheckResponse { Status = (last = status).Value }).ConfigureAwait(false);
            }

            await Task.Delay(WatchInterval, time, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.CancellationToken.ThrowIfCancellationRequested();
            if (isStopping)
            {
                return;
            }
        }
    }

    private static async Task<bool> IsServingAsync(TargetCatalog catalog, string service, CancellationToken cancellationToken)
    {
        foreach (var (server, listing) in await catalog.ListAsync(cancellationToken).ConfigureAwait(false))
        {
            try
            {
                if ((service.Length == 0 ? listing.Methods.Count > 0 : listing.Has(service))
                    && server.State is not (RpcEndpointState.Gone or RpcEndpointState.Draining or RpcEndpointState.Starting)
                    && await catalog.Channel.ForEndpoint(server).InvokeUnaryAsync(ServerHealth, service, Question, cancellationToken).ConfigureAwait(false) == "SERVING")
                {
                    return true;
                }
            }
            catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unimplemented)
            {
                // The server answers, and has no health service.
                return true;
            }
            catch (RpcFaultException)
            {
                // Another server may answer.
            }
        }

        return false;
    }

    /// <summary>The whole gateway ("") is serving if any of its targets is.</summary>
    private async Task<ServingStatus> FindStatusAsync(string service, ServerCallContext context)
    {
        if (stopping.IsCancellationRequested)
        {
            return ServingStatus.NotServing;
        }

        var visible = await routes.FindVisibleAsync(context.GetHttpContext()).ConfigureAwait(false);
        var asked = visible.FindAll(route => service.Length == 0 || ReferenceEquals(route, routes.Find(service)));
        foreach (var route in asked)
        {
            if (await IsServingAsync(route.Catalog, service, context.CancellationToken).ConfigureAwait(false))
            {
                return ServingStatus.Serving;
            }
        }

        return service.Length == 0 || asked.Exists(route => route.Services.Length > 0 || route.Catalog.MayHave(service)) ? ServingStatus.NotServing : ServingStatus.ServiceUnknown;
    }
}
