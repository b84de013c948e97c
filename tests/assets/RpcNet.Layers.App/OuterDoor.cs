using Layers.Contracts;
using Layers.Domain;
using Microsoft.Extensions.DependencyInjection;

namespace Layers.App;

/// <summary>A decorator whose inner class isn't loaded before the first call.</summary>
public sealed class OuterDoor : IDoor
{
    public static IDoor CreateInner() => new GuardedDoor();

    public static IServiceCollection Register(IServiceCollection services) => services.AddScoped<IDoor>(static _ => new OuterDoor());

    public Task<string> OpenAsync() => CreateInner().OpenAsync();
}
