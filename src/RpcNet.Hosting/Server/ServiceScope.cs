using Microsoft.Extensions.DependencyInjection;
using RpcNet.Server;

namespace RpcNet.Hosting.Server;

/// <summary>The container's scope of one call.</summary>
internal sealed class ServiceScope(AsyncServiceScope scope) : IRpcServiceScope
{
    public IServiceProvider Services => scope.ServiceProvider;

    /// <exception cref="RpcFaultException">Unavailable: the host is being disposed without a stop.</exception>
    public static ServiceScope Create(IServiceScopeFactory scopes)
    {
        try
        {
            return new ServiceScope(scopes.CreateAsyncScope());
        }
        catch (ObjectDisposedException)
        {
            throw new RpcFaultException(RpcStatusCode.Unavailable, "The server is shutting down.") { MayHaveExecuted = false };
        }
    }

    public ValueTask DisposeAsync() => scope.DisposeAsync();
}
