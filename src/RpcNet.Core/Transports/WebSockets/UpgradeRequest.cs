using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports;

/// <summary>Opens a WebSocket through one address of the web server, or of the HTTP proxy if there is one.</summary>
/// <param name="url">The URL.</param>
/// <param name="headers">The application's headers.</param>
/// <param name="connectTimeout">The limit for the TCP connection.</param>
/// <param name="time">The clock.</param>
internal sealed class UpgradeRequest(
    Uri url, KeyValuePair<string, string>[] headers, TimeSpan connectTimeout, TimeProvider time)
{
    /// <summary>The default ConnectTimeout times this is 60 s, which is how long nginx waits for an answer by default.</summary>
    private const int TimeoutFactor = 12;

    private volatile bool _isAccepted;
    private volatile bool _hasEnded;

    /// <summary>A name, and the address to dial for it. The system chooses the address of any other name.</summary>
    public (string Host, IPAddress Address)? Choice { get; init; }

    /// <summary>Whether a TCP connection is established, and the upgrade has no answer yet.</summary>
    public bool IsPending => _isAccepted && !_hasEnded;

    /// <summary>The limit while it's pending. Whatever accepted the connection is there, and may be starting an instance.</summary>
    private TimeSpan UpgradeTimeout => ConnectLimit.Extend(connectTimeout, TimeoutFactor);

    /// <exception cref="TransportException">The WebSocket didn't open.</exception>
    public async Task<Carrier> SendAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(connectTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            // Every proxy has WebSockets over HTTP/1.1. A port that is set up for gRPC has only HTTP/2.
            var (carrier, failure) = await TrySendAsync(HttpVersion.Version11, timeout, limit.Token).ConfigureAwait(false);
            if (failure is { MayNeedHttp2: true })
            {
                var second = await TrySendAsync(HttpVersion.Version20, timeout, limit.Token).ConfigureAwait(false);
                carrier = second.Carrier;
                failure = second.Failure is { HasStatus: true } ? second.Failure : failure;
            }

            return carrier ?? throw failure!.ToException();
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var reason = $"no answer within {connectTimeout.TotalSeconds:0.###} s";
            if (_isAccepted)
            {
                reason = $"the connection was accepted, but the WebSocket didn't open within {UpgradeTimeout.TotalSeconds:0.###} s. "
                    + "The application may still be starting";
            }

            throw UpgradeFailure.Create(url, TransportError.HandshakeTimeout, reason);
        }
        finally
        {
            _hasEnded = true;
        }
    }

    private async Task<(Carrier? Carrier, UpgradeFailure? Failure)> TrySendAsync(
        Version version, CancellationTokenSource timeout, CancellationToken cancellationToken)
    {
        // With a pool of its own, each connection lets the load balancer choose again. The WebSocket outlives the pool.
        // Without redirects, the headers can't reach another host.
        Socket? below = null;
        using var http = new HttpMessageInvoker(new SocketsHttpHandler { AllowAutoRedirect = false, ConnectCallback = DialAsync });
        var socket = CreateWebSocket(version);
        try
        {
            await socket.ConnectAsync(url, http, cancellationToken).ConfigureAwait(false);
            if (socket.SubProtocol is null)
            {
                throw new WebSocketException(WebSocketError.UnsupportedProtocol);
            }

            var bytes = new WebSocketBytes(socket, abort: null);
            return (new WebSocketCarrier(bytes, below!.LocalEndPoint, below.RemoteEndPoint, below), null);
        }
        catch (Exception e)
        {
            var failure = new UpgradeFailure(url, (int)socket.HttpStatusCode, e.InnerException ?? e) { HasHeaders = headers.Length > 0 };
            socket.Dispose();
            below?.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            return (null, failure);
        }

        // The pool's token isn't cancelled with the request, so this uses the request's.
        async ValueTask<Stream> DialAsync(SocketsHttpConnectionContext context, CancellationToken _)
        {
            var dialed = new Socket(SocketType.Stream, ProtocolType.Tcp);
            below = dialed;
            try
            {
                await dialed.ConnectAsync(Choose(context.DnsEndPoint), cancellationToken).ConfigureAwait(false);
                Sockets.Prepare(dialed);
                OnAccepted(timeout);
                return new NetworkStream(dialed, ownsSocket: true);
            }
            catch
            {
                dialed.Dispose();
                throw;
            }
        }
    }

    private ClientWebSocket CreateWebSocket(Version version)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol(WebSocketCarrier.SubProtocol);
        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.HttpVersion = version;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;

        // Web application firewalls refuse requests without it.
        socket.Options.SetRequestHeader("User-Agent", "RpcNet");
        foreach (var (name, value) in headers)
        {
            socket.Options.SetRequestHeader(name, value);
        }

        return socket;
    }

    private EndPoint Choose(DnsEndPoint name)
    {
        if (Choice is var (host, address) && host.Equals(name.Host, StringComparison.OrdinalIgnoreCase))
        {
            return new IPEndPoint(address, name.Port);
        }

        return name;
    }

    private void OnAccepted(CancellationTokenSource timeout)
    {
        // A proxy's password and HTTP/2 need further connections, which don't extend the time.
        if (!_isAccepted)
        {
            _isAccepted = true;
            timeout.CancelAfter(UpgradeTimeout);
        }
    }
}
