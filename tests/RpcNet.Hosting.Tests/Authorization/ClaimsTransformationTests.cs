using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Authorization;

public sealed class ClaimsTransformationTests
{
    [Fact(Timeout = 60_000)]
    public async Task Transformation_ThatFails_RefusesTheApplicationsCallsButNotThoseOfRpcNet()
    {
        var token = TestContext.Current.CancellationToken;
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.AddService<IGreeter, Greeter>(), services: static s => s.AddScoped<IClaimsTransformation, Failing>());
        var channel = host.Connect("user");
        var describe = new RpcUnaryMethod<string, List<string>>("rpcnet.Describe", "Methods", RpcMarshaller.Value<string>(), RpcMarshaller.Value<List<string>>());
        Assert.Equal(RpcStatusCode.Internal, await SecuredHost.StatusAsync(channel.CreateClient<IGreeter>().GreetAsync("you", token)));
        Assert.Equal(RpcStatusCode.Ok, await SecuredHost.StatusAsync(channel.InvokeUnaryAsync(describe, "", null, token)));
    }

    private sealed class Failing : IClaimsTransformation
    {
        public Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal principal) => throw new InvalidOperationException("The directory is down.");
    }
}
