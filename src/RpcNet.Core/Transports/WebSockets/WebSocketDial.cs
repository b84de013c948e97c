using System.Collections.Concurrent;
using System.Net;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports;

/// <summary>One try to connect to a URL: it gets the headers, looks up the addresses, and races them.</summary>
/// <remarks>
/// An address wins when RpcNet's handshake is complete. So one that accepts connections and then fails or stays silent is
/// passed over, as for a target with a name and a port.
/// </remarks>
internal sealed class WebSocketDial(WebSocketEndPoint server, TransportConnectOptions options)
{
    /// <summary>The system's resolver repeats a lost query only after 5 s, which is the default ConnectTimeout.</summary>
    private const int LookupFactor = 4;

    private readonly ConcurrentQueue<UpgradeRequest> _requests = [];

    /// <summary>Whether a web server or proxy has accepted a connection, and hasn't answered yet.</summary>
    public bool IsUpgradePending => _requests.Any(static request => request.IsPending);

    private TimeProvider Time => server.Engine.Time;

    public async Task<ITransportConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var headers = await GetHeadersAsync(cancellationToken).ConfigureAwait(false);

        // A proxy resolves the URL's host by itself.
        var proxy = UpgradeFailure.FindProxy(server.Url);
        var hop = proxy ?? server.Url;
        if (hop.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6)
        {
            return await ConnectAsync(headers, choice: null, cancellationToken).ConfigureAwait(false);
        }

        IReadOnlyList<IPAddress> addresses;
        try
        {
            addresses = await ResolveAsync(new DnsEndPoint(hop.IdnHost, 0), cancellationToken).ConfigureAwait(false);
        }
        catch (TransportException) when (proxy is not null)
        {
            // The system may list further proxies, which only its HTTP client can see.
            return await ConnectAsync(headers, choice: null, cancellationToken).ConfigureAwait(false);
        }

        IPAddress[] ordered = [.. addresses.OrderBy(address => server.PassedOver.Find(new IPEndPoint(address, 0)) is not null)];
        return await HostAddresses.ConnectAsync(hop.IdnHost, ordered, Math.Max(0, hop.Port), TryAsync, Time, cancellationToken)
            .ConfigureAwait(false);

        async ValueTask<ITransportConnection> TryAsync(IPEndPoint target, CancellationToken token)
        {
            var key = new IPEndPoint(target.Address, 0);
            try
            {
                var connection = await ConnectAsync(headers, (hop.IdnHost, target.Address), token).ConfigureAwait(false);
                server.PassedOver.Remove(key);
                return connection;
            }
            catch
            {
                server.PassedOver.Add(key, TransportError.ConnectionRefused);
                throw;
            }
        }
    }

    private async Task<KeyValuePair<string, string>[]> GetHeadersAsync(CancellationToken cancellationToken) => server.Headers is { } source
        ? await source.GetAsync(server.Url, options.HandshakeTimeout, Time, cancellationToken).ConfigureAwait(false)
        : [];

    private async Task<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken)
    {
        var longest = ConnectLimit.Extend(options.HandshakeTimeout, LookupFactor);
        using var timeout = new CancellationTokenSource(longest, Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            // The system's resolver can't always be cancelled.
            return await server.Resolver.ResolveAsync(name, limit.Token).AsTask().WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TransportException(
                TransportError.HostNotFound,
                $"the name '{name.Host}' wasn't resolved within {longest.TotalSeconds:0.###} s");
        }
    }

    private async Task<ITransportConnection> ConnectAsync(
        KeyValuePair<string, string>[] headers, (string Host, IPAddress Address)? choice, CancellationToken cancellationToken)
    {
        var request = new UpgradeRequest(server.Url, headers, options.HandshakeTimeout, Time) { Choice = choice };
        _requests.Enqueue(request);
        var carrier = await request.SendAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await server.Engine.ConnectAsync(_ => Task.FromResult(carrier), options, cancellationToken, ReopenAsync)
                .ConfigureAwait(false);
        }
        catch
        {
            carrier.Dispose();
            throw;
        }

        // A token in the first headers may have expired.
        async Task<Carrier> ReopenAsync(CancellationToken token)
        {
            var fresh = await GetHeadersAsync(token).ConfigureAwait(false);
            return await new UpgradeRequest(server.Url, fresh, options.HandshakeTimeout, Time) { Choice = choice }.SendAsync(token)
                .ConfigureAwait(false);
        }
    }
}
