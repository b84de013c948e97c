using System.Net;
using System.Runtime.CompilerServices;
using RpcNet.Transports;

namespace RpcNet.Resolvers;

/// <summary>Follows the addresses of a host name.</summary>
internal sealed class HostNameResolver(DnsEndPoint name, ITransport transport, TimeProvider time) : IRpcResolver
{
    /// <summary>The system's resolver doesn't report how long a record is valid, so the interval is fixed.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>The shortest time between two lookups, even if many calls fail. Most systems cache records.</summary>
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromSeconds(1);

    private volatile TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool LooksUpNames => true;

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

            await Task.Delay(ShortestInterval, time, cancellationToken).ConfigureAwait(false);
            await _requested.Task.WaitAsync(Interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    public void Refresh() => _requested.TrySetResult();

    private ResolvedEndpoint ToEndpoint(IPAddress address)
    {
        var endPoint = new IPEndPoint(address, name.Port);
        return new ResolvedEndpoint(endPoint.ToString(), endPoint) { HostName = name.Host };
    }
}
