using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Configuration;

/// <summary>What the application's calls to AddRpcNet and the like have gathered; complete when the host is built.</summary>
internal sealed class RpcNetRegistration
{
    /// <summary>All services of the host.</summary>
    public IServiceCollection Services { get; init; } = new ServiceCollection();

    /// <summary>The section to bind; null takes "RpcNet" of the host's configuration.</summary>
    public IConfiguration? Section { get; set; }

    /// <summary>Whether this process serves: AddRpcNet was called, not only AddRpcClient.</summary>
    public bool HasServer { get; set; }

    public bool HasCluster { get; set; }

    public bool IsAgent { get; set; }

    public bool MayListen => HasServer && (!IsAgent || Services.Any(static d => d.ServiceType == typeof(TestHostMarker)));

    public bool AcceptsAgents { get; set; }

    /// <summary>Whether connections reach the process's own server without its port, so that it needs none.</summary>
    public bool HasCarriers { get; set; }

    /// <summary>A web application can map a WebSocket until it has started, as a Startup class does.</summary>
    public bool MayHaveCarriers => HasCarriers || ((Server.HasServices || HasCluster) && HasWebService("Hosting.Server.IServer"));

    /// <summary>The process's own server, beside which the cluster runs.</summary>
    public ServerRegistration Server { get; } = new(name: null);

    /// <summary>Further servers, by their names.</summary>
    public Dictionary<string, ServerRegistration> Servers { get; } = new(StringComparer.OrdinalIgnoreCase);

    public List<ClientRegistration> Clients { get; } = [];

    /// <summary>When the application added RpcNet, by the clock that dates files. It reads its configuration at about that time.</summary>
    public DateTimeOffset CreatedAt { get; } = TimeProvider.System.GetUtcNow();

    /// <summary>The one of this collection, added with the first call.</summary>
    public static RpcNetRegistration? Find(IServiceCollection services) =>
        (RpcNetRegistration?)services.FirstOrDefault(static d => d.ServiceType == typeof(RpcNetRegistration))?.ImplementationInstance;

    public bool HasWebService(string type) => Services.Any(d => d.ServiceType.FullName == $"Microsoft.AspNetCore.{type}");

    public ServerRegistration? FindServer(string? name) => name is null ? Server : Servers.GetValueOrDefault(name);

    /// <inheritdoc cref="ServedContracts"/>
    public IEnumerable<(Type Contract, string? Server)> ListContracts() => Servers.Values.Prepend(Server)
        .SelectMany(static server => server.Members.Values.OfType<ServedObject>().Select(code => (code.Contract, server.Name)));

    public IConfiguration? ResolveSection(IServiceProvider services)
    {
        if (Section is null)
        {
            return services.GetService<IConfiguration>()?.GetSection(RpcNetOptions.SectionName);
        }

        // Much of .NET takes the whole configuration and finds its own section there.
        var within = Section is IConfigurationSection ? null : Section.GetSection(RpcNetOptions.SectionName);
        return within?.Exists() == true ? within : Section;
    }
}
