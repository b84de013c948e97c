using Microsoft.Extensions.DependencyInjection;
using RpcNet;

namespace Layers.Contracts;

[RpcService("layers.Door")]
public interface IDoor
{
    Task<string> OpenAsync();
}

public sealed class SharedFake : IDoor
{
    public static IServiceCollection Register(IServiceCollection services) => services.AddScoped<IDoor>(static _ => new SharedFake());

    public Task<string> OpenAsync() => Task.FromResult("fake");
}

public sealed class SharedDecorator(Func<IDoor> inner) : IDoor
{
    public Task<string> OpenAsync() => inner().OpenAsync();
}
