using System.Net;
using System.Runtime.CompilerServices;
using RpcNet.Transports;

namespace RpcNet.Resolvers;

/// <summary>Follows the addresses of a host name.</summary>
internal sealed class DnsResolver(DnsEndPoint name, ITransport transport, TimeProvider time) : IRpcResolver
{
    private readonly LookupSchedule _schedule = new(time);

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        HashSet<IPAddress>? known = null;
        while (true)
        {
            var addresses = await transport.ResolveAsync(name, cancellationToken).ConfigureAwait(false);
            if (addresses.Count == 0)
            {
                throw new TransportException(TransportError.HostNotFound, $"the name '{name.Host}' has no address");
            }

            if (known is null || !known.SetEquals(addresses))
            {
                known = [.. addresses];
                yield return [.. known.Select(ToEndpoint)];
            }

            await _schedule.WaitAsync(isIncomplete: false, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    public void Refresh() => _schedule.Request();

    private ResolvedEndpoint ToEndpoint(IPAddress address)
    {
        var endPoint = new IPEndPoint(address, name.Port);
        return new ResolvedEndpoint(endPoint.ToString(), endPoint) { HostName = name.Host };
    }
}
