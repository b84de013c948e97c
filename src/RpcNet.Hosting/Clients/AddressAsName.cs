using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RpcNet.Hosting.Configuration;
using RpcNet.Input;

namespace RpcNet.Hosting.Clients;

/// <summary>
/// AddRpcClient takes an address without a port as a name, and so registers the client with a key. The container would
/// then complain about the missing service before RpcNet can say what's wrong. A placeholder lets RpcNet speak first.
/// </summary>
internal static class AddressAsName
{
    // If the settings are valid, the text really is a name, and there's no client without a key.
    private static readonly Func<IServiceProvider, object> Placeholder = static services =>
    {
        _ = services.GetRequiredService<RpcNetSettings>();
        return null!;
    };

    /// <summary>Other hosts look like ordinary names, whose programs must not get a registration that they didn't ask for.</summary>
    public static void AddPlaceholderIfAddress(IServiceCollection services, Type contract, string name)
    {
        var text = TypedText.Clean(name);
        var isIPv4 = text.Count(static c => c == '.') == 3 && IPAddress.TryParse(text, out _);
        if (isIPv4)
        {
            services.TryAddSingleton(contract, Placeholder);
        }
    }

    public static void RemovePlaceholder(IServiceCollection services, Type contract)
    {
        if (services.FirstOrDefault(d => d.ServiceType == contract && d.ImplementationFactory == Placeholder) is { } placeholder)
        {
            services.Remove(placeholder);
        }
    }
}
