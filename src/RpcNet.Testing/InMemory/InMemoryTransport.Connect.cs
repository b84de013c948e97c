using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Transports;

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
        if (Network.FindListener(target) is not { } listener)
        {
            throw new TransportException(TransportError.ConnectionRefused, $"Nothing is listening at {target}.");
        }

        using var timeout = new CancellationTokenSource(options.HandshakeTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await HandshakeAsync(options, listener, host, target, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new TransportException(
                TransportError.HandshakeTimeout, $"The handshake with {target} did not complete within {options.HandshakeTimeout}.");
        }
    }

    private async ValueTask<ITransportConnection> HandshakeAsync(
        TransportConnectOptions options,
        InMemoryListener listener,
        string host,
        IPEndPoint target,
        CancellationToken cancellationToken)
    {
        var outbound = Network.GetLink(this, listener.Transport);
        var inbound = Network.GetLink(listener.Transport, this);
        var local = LocalEndPointTowards(target.Address);
        var name = ServerNames.ToAscii(options.Tls.TargetHost ?? host);
        X509Certificate2? serverCertificate = null;
        X509Certificate2? clientCertificate = null;
        try
        {
            await DelayFlightAsync(outbound, listener, cancellationToken).ConfigureAwait(false);
            var protocol = ChooseProtocol(listener.Options, options, target);
            var identity = SelectServerIdentity(listener.Options.Tls, name);
            serverCertificate = WithoutKey(identity.Certificate);

            await DelayFlightAsync(inbound, listener, cancellationToken).ConfigureAwait(false);
            Validate(
                options.Tls.ValidateServer,
                new PeerCertificateContext(serverCertificate, identity.Intermediates, name, target),
                "server");
            var presented = listener.Options.Tls.ClientCertificates == ClientCertificateMode.None
                ? null
                : options.Tls.SelectIdentity?.Invoke();

            await DelayFlightAsync(outbound, listener, cancellationToken).ConfigureAwait(false);
            clientCertificate = ValidateClient(listener.Options.Tls, presented, local);
            return listener.Establish(
                this, options, protocol, local, target, (serverCertificate, identity.Intermediates), (clientCertificate, presented?.Intermediates ?? []));
        }
        catch (Exception e)
        {
            serverCertificate?.Dispose();
            clientCertificate?.Dispose();
            if (e is TransportException refusal)
            {
                InMemoryLog.HandshakeFailed(Network.Logger, local, target, refusal.Message);
            }

            throw;
        }
    }

    /// <summary>
    /// Delays one flight of a handshake. If the process at either end was killed meanwhile, the handshake waits for its timeout.
    /// </summary>
    private async ValueTask DelayFlightAsync(Link link, InMemoryListener listener, CancellationToken cancellationToken)
    {
        await link.DelayFlightAsync(cancellationToken).ConfigureAwait(false);
        if (IsHalted || listener.Transport.IsHalted)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, cancellationToken).ConfigureAwait(false);
        }
    }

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

    private static X509Certificate2? ValidateClient(TlsServerOptions tls, TlsIdentity? presented, IPEndPoint client)
    {
        if (presented is null)
        {
            return tls.ClientCertificates != ClientCertificateMode.Required ? null : throw new TransportException(
                TransportError.AuthenticationFailed, "The server requires a client certificate.");
        }

        var certificate = WithoutKey(presented.Certificate);
        try
        {
            Validate(tls.ValidateClient, new PeerCertificateContext(certificate, presented.Intermediates, null, client), "client");
            return certificate;
        }
        catch
        {
            certificate.Dispose();
            throw;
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

    private static X509Certificate2 WithoutKey(X509Certificate2 certificate) =>
        X509CertificateLoader.LoadCertificate(certificate.RawDataMemory.Span);
}
