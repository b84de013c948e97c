using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Cli.Tests.Services;

/// <summary>A member under development with <see cref="IValues"/> and the tag role=worker, for all tests of a class.</summary>
public sealed class ValuesServer : IAsyncLifetime
{
    private ServerHost _host = null!;

    public string Address => _host.Address;

    public async ValueTask InitializeAsync() => _host = await ServerHost.StartAsync(
        static services => services.AddRpcNet().AddService<IValues, ValuesService>().AddCluster(), null, ("Cluster:NodeId", "values"), ("Cluster:Tags:role", "worker"));

    public ValueTask DisposeAsync() => _host.DisposeAsync();
}
