using RpcNet.Hosting.Configuration;
using RpcNet.Server;

namespace RpcNet.Hosting.Server;

/// <summary>The <see cref="StatedLimits"/> of all servers of a host.</summary>
internal sealed class ConcurrencyLimits(IServiceProvider services)
{
    private readonly List<StatedLimits> _servers = [];

    /// <exception cref="RpcNetStartupException">An attribute has a value that is out of range.</exception>
    public void Add(ServerRegistration server, RpcServiceMap map, RpcNetServerOptions options)
    {
        var limits = new StatedLimits(server, [.. map.Methods.Where(static m => !m.IsBuiltIn)], services);
        limits.AddOwnSlots();
        limits.Prepare(options);
        limits.Apply(options);
        _servers.Add(limits);
    }

    /// <inheritdoc cref="StatedLimits.Prepare"/>
    public void Prepare(RpcNetServerOptions options) => _servers.ForEach(limits => limits.Prepare(options));

    /// <inheritdoc cref="StatedLimits.Apply"/>
    public void Apply(RpcNetServerOptions options) => _servers.ForEach(limits => limits.Apply(options));
}
