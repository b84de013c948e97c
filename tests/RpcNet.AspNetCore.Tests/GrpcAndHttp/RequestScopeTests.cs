using AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

namespace AspNetCore.Tests.GrpcAndHttp;

public sealed class RequestScopeTests
{
    [Theory(Timeout = 90_000)]
    [InlineData(Door.HttpForwarded)]
    [InlineData(Door.Gateway)]
    [TierData(Tier.Nightly, Door.GrpcWeb)]
    public async Task FilterOfTheForwardingClient_HasTheScopeOfTheRequest(Door door)
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddScoped<Tenant>().AddRpcClient<IContract>().AddFilter<Suspension>(),
            MapFront = static app =>
            {
                app.Use(static (http, next) =>
                {
                    http.RequestServices.GetRequiredService<Tenant>().Name = http.Request.Headers["tenant"].ToString();
                    return next(http);
                });
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(Deployment.Target, static o => o.AddFilter<Suspension>());
            },
        }.StartAsync();

        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            var ofSuspended = call with { Headers = new() { ["tenant"] = "suspended" } };
            Assert.Equal(RpcStatusCode.PermissionDenied, (await deployment.CallAsync(door, ofSuspended)).Status);
            Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(door, call)).Status);
        }
    }

    private sealed class Suspension(Tenant tenant) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) =>
            tenant.Name == "suspended" ? throw new RpcFaultException(RpcStatusCode.PermissionDenied, "Suspended.") : next(context);
    }
}
