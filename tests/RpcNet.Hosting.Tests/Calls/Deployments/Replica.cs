using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A host of a <see cref="Deployment"/>. It keeps its name and address when it restarts.</summary>
internal sealed class Replica(string name, string role)
{
    /// <summary>Handlers that haven't returned.</summary>
    public int Running;

    public string Name => name;

    public string Role => role;

    public RpcTestNode Node { get; set; } = null!;

    /// <summary>Whether DNS has the replica's address.</summary>
    public bool IsListed { get; set; }

    /// <summary>Whether the next start brings <see cref="INewer"/>.</summary>
    public bool IsUpgraded { get; set; }

    /// <summary>The transport of the latest start.</summary>
    public NamingTransport Transport { get; set; } = null!;

    /// <summary>Registrations above AddRpcNet.</summary>
    public Action<HostApplicationBuilder>? Before { get; set; }

    /// <summary>Registrations below AddRpcNet.</summary>
    public Action<HostApplicationBuilder>? After { get; set; }

    public T Get<T>()
        where T : notnull => Node.Services.GetRequiredService<T>();
}
