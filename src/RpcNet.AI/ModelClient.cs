using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RpcNet.AI.Models;
using RpcNet.Client;
using RpcNet.Hosting;

namespace RpcNet.AI;

/// <summary>Creates a model's client for the container, with the scope and the lifetime of the contract's client of the same name.</summary>
/// <param name="create">Takes the channel, the call options and the model's name.</param>
internal sealed class ModelClient<TContract, TClient>(string name, Func<RpcChannel, RpcCallOptions?, string?, TClient> create) : IClientFactory
    where TContract : class
    where TClient : class
{
    public string Name => name;

    public void AddTo(IServiceCollection services)
    {
        var lifetime = services.Last(entry => entry.ServiceType == typeof(TContract) && Equals(entry.ServiceKey, name)).Lifetime;
        services.TryAdd(new ServiceDescriptor(typeof(TClient), name, Create, lifetime));
        services.TryAdd(new ServiceDescriptor(typeof(TClient), Resolve, lifetime));
    }

    private TClient Resolve(IServiceProvider scope) => scope.GetRequiredKeyedService<TClient>(name);

    private TClient Create(IServiceProvider scope, object? key) => create(
        scope.GetRequiredService<ChannelLookup>()(name, typeof(TContract)),
        (scope.GetRequiredKeyedService<TContract>(name) as IRpcClient<TContract>)?.CallOptions,
        ModelRegistration.ModelOf(scope.GetRequiredService<IOptionsMonitor<RpcClientOptions>>().Get(name).Target));
}
