using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Configuration;

/// <summary>
/// A host that a tool runs only to inspect it. RpcNet doesn't start there, and needs none of a deployment's settings.
/// The application's services can still be created, and a client with an address still works.
/// </summary>
internal sealed class InspectedHost(IServiceProvider services) :
    IPostConfigureOptions<RpcNetOptions>, IPostConfigureOptions<RpcClientOptions>
{
    /// <summary>RFC 6761 reserves the domain, so no call reaches a server.</summary>
    private const string NoTarget = "target-not-configured.invalid:16000";

    /// <summary>
    /// Whether such a tool runs this process: one that writes OpenAPI documents, or one of EF Core. They load the application
    /// into their own process, and ASP.NET Core's documentation says to recognize that by the entry assembly.
    /// </summary>
    public static bool IsCurrent => Assembly.GetEntryAssembly()?.GetName().Name
        is "GetDocument.Insider" or "dotnet-swagger" or "NSwag.AspNetCore.Launcher" or "ef" or "efbundle";

    public static void Add(IServiceCollection services)
    {
        services.AddSingleton<IPostConfigureOptions<RpcNetOptions>, InspectedHost>();
        services.AddSingleton<IPostConfigureOptions<RpcClientOptions>, InspectedHost>();
    }

    /// <summary>Before a deployment, these settings may have placeholders, which the node's constructor would refuse.</summary>
    public void PostConfigure(string? name, RpcNetOptions options)
    {
        options.Listen.Address = "127.0.0.1:0";
        options.Cluster.AdvertiseAddress = null;
        options.Cluster.Seeds = [];
    }

    public void PostConfigure(string? name, RpcClientOptions options)
    {
        var schemes = services.GetServices<IRpcTargetProvider>().Select(static p => p.Scheme);
        if (!TargetRules.TryParse(options.Target ?? "", schemes, out _, out _))
        {
            options.Target = NoTarget;
        }
    }
}
