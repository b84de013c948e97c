using System.Collections.Immutable;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>
/// The servers that have refused a method because they don't know it, as old ones do during a rolling upgrade. A server's methods never
/// change, so entries don't expire, but those of removed servers are dropped.
/// </summary>
internal sealed class UnimplementedMethods
{
    private const int MaxMethods = 1024;

    private ImmutableDictionary<string, ImmutableArray<RpcEndpoint>> _servers = ImmutableDictionary.Create<string, ImmutableArray<RpcEndpoint>>(StringComparer.Ordinal);

    /// <summary>The servers that don't know a method; usually none.</summary>
    public ImmutableArray<RpcEndpoint> Of(RpcMethod method)
    {
        if (_servers.IsEmpty || !_servers.TryGetValue(method.FullName, out var servers))
        {
            return [];
        }

        if (!servers.Any(static e => e.State == RpcEndpointState.Gone))
        {
            return servers;
        }

        ImmutableInterlocked.Update(ref _servers, static (all, name) =>
        {
            var present = all.GetValueOrDefault(name, []).RemoveAll(static e => e.State == RpcEndpointState.Gone);
            return present.IsEmpty ? all.Remove(name) : all.SetItem(name, present);
        }, method.FullName);
        return _servers.GetValueOrDefault(method.FullName, []);
    }

    /// <returns>False if it was already known.</returns>
    public bool TryAdd(RpcMethod method, RpcEndpoint endpoint) => ImmutableInterlocked.Update(ref _servers, static (all, added) =>
    {
        var known = all.GetValueOrDefault(added.Method.FullName, []);
        return known.Contains(added.Endpoint) || (known.IsEmpty && all.Count >= MaxMethods)
            ? all
            : all.SetItem(added.Method.FullName, known.Add(added.Endpoint));
    }, (Method: method, Endpoint: endpoint));
}
