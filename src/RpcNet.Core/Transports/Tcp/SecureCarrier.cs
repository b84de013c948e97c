using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>A carrier after its TLS handshake, with what the handshake has verified.</summary>
/// <param name="carrier">Disposed with this object.</param>
/// <param name="stream">The plain text. Disposed with this object.</param>
internal sealed class SecureCarrier(Carrier carrier, Stream stream) : IDisposable
{
    public Carrier Carrier => carrier;

    public Stream Stream => stream;

    public required bool IsServer { get; init; }

    public required SslApplicationProtocol Protocol { get; init; }

    /// <summary>The peer's certificate in DER; null for a client without one.</summary>
    public required byte[]? Certificate { get; init; }

    /// <summary>The other certificates that the peer sent, in DER.</summary>
    public required IReadOnlyList<byte[]> Intermediates { get; init; }

    public TcpRoute Route => TcpRoute.Of(carrier.LocalEndPoint, carrier.RemoteEndPoint, IsServer);

    /// <summary>The route in the peer's settings; null until they have arrived.</summary>
    public TcpRoute? RouteOfPeer { get; set; }

    /// <summary>Whether both sides see the server at the same address and port.</summary>
    public bool IsServersOwnAddress => Route.Server == RouteOfPeer?.Server;

    /// <summary>Whether the peer has the same names as another carrier's. Its certificate may have been renewed.</summary>
    public bool HasSamePeerAs(SecureCarrier other) => Protocol == other.Protocol && ReadNames().SequenceEqual(other.ReadNames());

    /// <summary>Tells the client why it's refused, and waits until it has closed the carrier.</summary>
    public async Task RefuseAsync(Failure failure, CancellationToken cancellationToken)
    {
        await new Frame(FrameKind.Fail, (long)failure).SendAsync(stream, cancellationToken).ConfigureAwait(false);
        await carrier.EndWritesAsync().ConfigureAwait(false);

        // The client could lose the frame if the socket were closed with unread data.
        await stream.CopyToAsync(Stream.Null, Frame.MaxSize, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="Carrier.Reset"/>
    public void Reset()
    {
        carrier.Reset();
        Dispose();
    }

    public void Dispose()
    {
        carrier.Dispose();
        stream.Dispose();
    }

    private byte[] ReadNames()
    {
        if (Certificate is null)
        {
            return [];
        }

        using var certificate = X509CertificateLoader.LoadCertificate(Certificate);
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>();
        return [.. certificate.SubjectName.RawData, .. alternatives.SelectMany(static names => names.RawData)];
    }
}
