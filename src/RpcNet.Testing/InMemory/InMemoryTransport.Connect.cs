using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

public sealed partial class InMemoryTransport
{
    /// <inheritdoc />
    public async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        cancellationToken.ThrowIfCancellationRequested();
        lock (_gate)
        {
            ThrowIfKilled();
        }

        var (host, addresses, port) = Resolve(options.EndPoint);
        return await HostAddresses.ConnectAsync(
            host, addresses, port, (target, token) => ConnectAsync(options, host, target, token), Time, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new(Resolve(name.Host));
    }

    private IPAddress[] Resolve(string host) => Network.Resolve(host) is { Length: > 0 } addresses
        ? addresses
        : throw new TransportException(TransportError.HostNotFound, $"The host name '{host}' can't be resolved.");

    private (string Host, IPAddress[] Addresses, int Port) Resolve(EndPoint endPoint) => endPoint switch
    {
        IPEndPoint ip => (ip.Address.ToString(), [ip.Address], ip.Port),
        DnsEndPoint dns => (dns.Host, Resolve(dns.Host), dns.Port),
        _ => throw new ArgumentException($"Can't connect to an end point of type {endPoint.GetType()}.", nameof(endPoint)),
    };

    private async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, string host, IPEndPoint target, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(options.HandshakeTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var carrier = await OpenAsync(either.Token).ConfigureAwait(false);
            return await Connections.ConnectAsync(carrier, options, OpenAsync, either.Token).ConfigureAwait(false);
        }
        catch (IOException e) when (e is not TransportException)
        {
            throw new TransportException(
                TransportError.ConnectionRefused, $"Connecting to {target} failed: {e.Message}", innerException: e);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new TransportException(
                TransportError.HandshakeTimeout, $"The handshake with {target} did not complete within {options.HandshakeTimeout}.");
        }

        Task<SecureCarrier> OpenAsync(CancellationToken token) => HandshakeAsync(options, host, target, token);
    }

    /// <summary>Stands for TLS. Its third flight is that of the engine's settings.</summary>
    private async Task<SecureCarrier> HandshakeAsync(
        TransportConnectOptions options, string host, IPEndPoint target, CancellationToken cancellationToken)
    {
        var listener = Network.FindListener(target) ?? throw Refuse(target);
        var outbound = Network.GetLink(this, listener.Transport);
        var inbound = Network.GetLink(listener.Transport, this);
        var local = LocalEndPointTowards(target.Address);
        var name = ServerNames.ToAscii(options.Tls.TargetHost ?? host);
        try
        {
            await DelayFlightAsync(outbound, listener, cancellationToken).ConfigureAwait(false);
            var protocol = ChooseProtocol(listener.Options, options, target);
            var server = SelectServerIdentity(listener.Options.Tls, name);

            await DelayFlightAsync(inbound, listener, cancellationToken).ConfigureAwait(false);
            Validate(options.Tls.ValidateServer, new(server.Certificate, server.Intermediates, name, target), "server");
            var asksClient = listener.Options.Tls.ClientCertificates != ClientCertificateMode.None;
            var client = asksClient ? options.Tls.SelectIdentity?.Invoke() : null;
            ValidateClient(listener.Options.Tls, client, local);

            var requests = new InMemoryPipe(outbound);
            var responses = new InMemoryPipe(inbound);
            var hasKeepAlives = options.KeepAliveInterval > TimeSpan.Zero || listener.Options.KeepAliveInterval > TimeSpan.Zero;
            var near = Add(new(this, responses, requests, local, target) { HasKeepAlives = hasKeepAlives });
            var far = listener.Transport.Add(
                new(listener.Transport, requests, responses, target, local) { HasKeepAlives = hasKeepAlives });
            _ = listener.ServeAsync(Secure(far, isServer: true, protocol, client));
            return Secure(near, isServer: false, protocol, server);
        }
        catch (TransportException refusal)
        {
            InMemoryLog.HandshakeFailed(Network.Logger, local, target, refusal.Message);
            throw;
        }
    }

    private static SecureCarrier Secure(Carrier carrier, bool isServer, SslApplicationProtocol protocol, TlsIdentity? peer) =>
        new(carrier, carrier.Stream)
        {
            IsServer = isServer,
            Protocol = protocol,
            Certificate = peer?.Certificate.RawData,
            Intermediates = [.. peer?.Intermediates.Select(static certificate => certificate.RawData) ?? []],
        };

    /// <summary>Delays one flight of a handshake. The process at either end may be killed meanwhile.</summary>
    private async ValueTask DelayFlightAsync(Link link, InMemoryListener listener, CancellationToken cancellationToken)
    {
        await link.DelayFlightAsync(cancellationToken).ConfigureAwait(false);
        if (IsHalted)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, cancellationToken).ConfigureAwait(false);
        }

        if (listener.Transport.IsHalted)
        {
            throw Refuse(listener.LocalEndPoint);
        }
    }

    private static TransportException Refuse(IPEndPoint target) => new(
        TransportError.ConnectionRefused,
        $"Nothing is listening at {target}.",
        innerException: new SocketException((int)SocketError.ConnectionRefused));

    private static SslApplicationProtocol ChooseProtocol(
        TransportListenerOptions listener, TransportConnectOptions client, IPEndPoint target)
    {
        foreach (var protocol in listener.ApplicationProtocols)
        {
            if (client.ApplicationProtocols.Contains(protocol))
            {
                return protocol;
            }
        }

        throw new TransportException(
            TransportError.ApplicationProtocolMismatch,
            $"{target} speaks {string.Join(", ", listener.ApplicationProtocols)}, not {string.Join(", ", client.ApplicationProtocols)}.");
    }

    private static TlsIdentity SelectServerIdentity(TlsServerOptions tls, string name)
    {
        var serverName = IPAddress.TryParse(name, out _) ? null : ServerNames.FromClient(name);
        return tls.SelectIdentity(serverName) ?? throw new TransportException(
            TransportError.AuthenticationFailed, $"The server has no certificate for the name '{serverName}'.");
    }

    private static void ValidateClient(TlsServerOptions tls, TlsIdentity? presented, IPEndPoint client)
    {
        if (presented is not null)
        {
            Validate(tls.ValidateClient, new(presented.Certificate, presented.Intermediates, null, client), "client");
        }
        else if (tls.ClientCertificates == ClientCertificateMode.Required)
        {
            throw new TransportException(TransportError.AuthenticationFailed, "The server requires a client certificate.");
        }
    }

    private static void Validate(PeerCertificateValidator? validator, PeerCertificateContext context, string side)
    {
        var reason = validator is null ? "no certificate validator is set" : validator(context);
        if (reason is not null)
        {
            throw new TransportException(
                TransportError.AuthenticationFailed, $"The {side}'s certificate was rejected: {reason}.");
        }
    }
}
