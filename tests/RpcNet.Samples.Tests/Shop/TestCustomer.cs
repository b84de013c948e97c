using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>Lets a test call a worker as a customer, without the front end.</summary>
internal sealed class TestCustomer : IRpcAuthenticator
{
    public static RpcCallOptions Ada { get; } = new() { Metadata = new() { { "test-customer", "Ada" } } };

    public static void Accept(IServiceCollection services) => services.AddSingleton<IRpcAuthenticator, TestCustomer>();

    public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context)
    {
        if (context.RequestMetadata["test-customer"] is not { } name)
        {
            return default;
        }

        var identity = new ClaimsIdentity([new(ClaimTypes.Name, name), new(ClaimTypes.Role, "customer")], "Test");
        return new(RpcAuthenticationResult.Success(new ClaimsPrincipal(identity)));
    }
}
