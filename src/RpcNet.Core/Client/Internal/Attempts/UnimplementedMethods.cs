using System.Collections.Immutable;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>
/// The servers that have refused a method because they don't know it, as old ones do during a rolling upgrade. An entry lasts as long as
/// the connection: the next one may lead to a new version at the same address.
/// </summary>
internal sealed class UnimplementedMethods
{
    private const int MaxMethods = 1024;

    private ImmutableDictionary<string, ImmutableArray<Refusal>> _refusals = ImmutableDictionary.Create<string, ImmutableArray<Refusal>>(StringComparer.Ordinal);

    /// <summary>The servers that don't know a method; usually none.</summary>
    public RpcEndpoint[] Of(RpcMethod method)
    {
        if (_refusals.IsEmpty || !_refusals.TryGetValue(method.FullName, out var refusals))
        {
            return [];
        }

        RpcEndpoint[] servers = [.. refusals.Where(static r => r.Holds).Select(static r => r.Server)];
        if (servers.Length == 0)
        {
            ImmutableInterlocked.TryRemove(ref _refusals, method.FullName, out _);
        }

        return servers;
    }

    /// <returns>False if it was already known.</returns>
    public bool TryAdd(RpcMethod method, RpcEndpoint server, CancellationToken connectionEnded) => ImmutableInterlocked.Update(ref _refusals, all =>
    {
        var known = all.GetValueOrDefault(method.FullName, []).RemoveAll(static r => !r.Holds);
        return known.Any(r => r.Server == server) || (known.IsEmpty && all.Count >= MaxMethods)
            ? all
            : all.SetItem(method.FullName, known.Add(new Refusal(server, connectionEnded)));
    });

    private readonly record struct Refusal(RpcEndpoint Server, CancellationToken ConnectionEnded)
    {
        public bool Holds => !ConnectionEnded.IsCancellationRequested && Server.State != RpcEndpointState.Gone;
    }
}
