using System.Net;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Cluster;
using RpcNet.Cluster.Leases;
using RpcNet.Input;

namespace RpcNet.Hosting.Configuration;

/// <summary>
/// A host that a tool runs only to inspect it. It opens no port, and needs none of a deployment's settings. The tool
/// starts the application's hosted services, so the host still runs as a lone member that can call itself and others.
/// </summary>
internal sealed class InspectedHost(IServiceProvider services) :
    IPostConfigureOptions<RpcNetOptions>, IPostConfigureOptions<RpcClientOptions>
{
    /// <summary>RFC 6761 reserves the domain, so no call reaches a server.</summary>
    private const string NoTarget = "target-not-configured.invalid:16000";

    /// <summary>Whether this host is inspected. The switch is for an application whose start needs other members.</summary>
    public static bool IsCurrent => IsInTool && !(AppContext.TryGetSwitch("RpcNet.StartInTools", out var starts) && starts);

    /// <summary>
    /// Whether such a tool runs this process: one that writes OpenAPI documents, or one of EF Core. They load the application
    /// into their own process, and ASP.NET Core's documentation says to recognize that by the entry assembly.
    /// </summary>
    private static bool IsInTool => Assembly.GetEntryAssembly()?.GetName().Name
        is "GetDocument.Insider" or "dotnet-swagger" or "NSwag.AspNetCore.Launcher" or "ef" or "efbundle";

    public static void Add(IServiceCollection services)
    {
        services.AddSingleton<IPostConfigureOptions<RpcNetOptions>, InspectedHost>();
        services.AddSingleton<IPostConfigureOptions<RpcClientOptions>, InspectedHost>();
        services.AddKeyedSingleton<ILeaseStore>(typeof(IRpcNetBuilder), new InMemoryLeaseStore());
    }

    /// <summary>Before a deployment, these settings may be missing or have placeholders.</summary>
    public void PostConfigure(string? name, RpcNetOptions options)
    {
        options.Listen.Address = ToValid(options.Listen.Address);
        options.Cluster.AdvertiseAddress = null;
        options.Cluster.Seeds = [];
        options.Server.FollowHealthChecks = false;
        foreach (var server in options.Servers.Values)
        {
            server.Address = ToValid(server.Address);
        }
    }

    public void PostConfigure(string? name, RpcClientOptions options)
    {
        var schemes = services.GetServices<IRpcTargetProvider>().Select(static p => p.Scheme);
        if (!TargetRules.TryParse(options.Target ?? "", schemes, out _, out _))
        {
            options.Target = NoTarget;
        }
    }

    /// <summary>Keeps what it can of the address, by which the host's clients may call the host.</summary>
    private static string ToValid(string? address) => AddressText.ReadListener(address ?? "").Value switch
    {
        IPEndPoint endPoint => endPoint.ToString(),
        DnsEndPoint name => $"0.0.0.0:{name.Port}",
        _ => "127.0.0.1:0",
    };
}
