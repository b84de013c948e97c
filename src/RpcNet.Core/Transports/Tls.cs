using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Transports;

/// <summary>A certificate with an exportable private key, and the intermediate certificates that are sent with it.</summary>
public sealed class TlsIdentity
{
    /// <summary>Creates the identity. The caller must dispose the certificates.</summary>
    /// <exception cref="ArgumentException">The certificate has no private key.</exception>
    public TlsIdentity(X509Certificate2 certificate, IReadOnlyList<X509Certificate2>? intermediates = null)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        if (!certificate.HasPrivateKey)
        {
            throw new ArgumentException($"The certificate '{certificate.Subject}' has no private key.", nameof(certificate));
        }

        Certificate = certificate;
        Intermediates = intermediates ?? [];
    }

    /// <summary>The certificate with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>The intermediate certificates, beginning with the issuer of <see cref="Certificate"/>.</summary>
    public IReadOnlyList<X509Certificate2> Intermediates { get; }
}

/// <summary>Whether clients must present a certificate.</summary>
public enum ClientCertificateMode
{
    /// <summary>Clients can present a certificate. It must be valid then.</summary>
    Requested,

    /// <summary>Clients must present a valid certificate.</summary>
    Required,

    /// <summary>Clients aren't asked for a certificate.</summary>
    None,
}

/// <summary>TLS options of a server.</summary>
public sealed class TlsServerOptions
{
    /// <summary>
    /// Returns the identity for the server name that the client asks for (null if it sends none). The name is in ASCII, without a trailing dot,
    /// and in any case. Called for each handshake, so a renewed certificate is used from the next handshake on. If it returns null, the handshake
    /// fails. Can be called concurrently.
    /// </summary>
    public required Func<string?, TlsIdentity?> SelectIdentity { get; init; }

    /// <summary>Whether clients must present a certificate. Default: requested.</summary>
    public ClientCertificateMode ClientCertificates { get; init; } = ClientCertificateMode.Requested;

    /// <summary>Validates the certificate of a client. With null, no certificate is accepted.</summary>
    public PeerCertificateValidator? ValidateClient { get; init; }
}

/// <summary>TLS options of a client.</summary>
public sealed class TlsClientOptions
{
    /// <summary>
    /// The name that the server's certificate must have, also sent as SNI. The default is the host of the endpoint. An IP address must be among
    /// the certificate's IP addresses, and isn't sent as SNI (RFC 6066 section 3).
    /// </summary>
    public string? TargetHost { get; init; }

    /// <summary>Returns the client's identity, for each handshake. With null, the client presents no certificate.</summary>
    public Func<TlsIdentity?>? SelectIdentity { get; init; }

    /// <summary>Validates the certificate of the server.</summary>
    public required PeerCertificateValidator ValidateServer { get; init; }

    /// <summary>These options for one server.</summary>
    /// <param name="hostName">The name to check unless <see cref="TargetHost"/> is set; null for none.</param>
    /// <param name="id">See <see cref="PeerCertificateContext.TargetId"/>.</param>
    internal TlsClientOptions For(string? hostName, string? id) => hostName is null && id is null ? this : new()
    {
        TargetHost = TargetHost ?? hostName,
        SelectIdentity = SelectIdentity,
        ValidateServer = id is null ? ValidateServer : context => ValidateServer(context with { TargetId = id }),
    };

    /// <summary>These options with another name and validator.</summary>
    internal TlsClientOptions With(string targetHost, PeerCertificateValidator validate) =>
        new() { TargetHost = targetHost, SelectIdentity = SelectIdentity, ValidateServer = validate };
}

/// <summary>A peer's certificate to validate.</summary>
/// <param name="Certificate">The peer's certificate.</param>
/// <param name="Intermediates">The other certificates that the peer sent. Untrusted.</param>
/// <param name="TargetHost">The name or address that the client connects to; null if the peer is a client.</param>
/// <param name="RemoteEndPoint">The peer's address, for error messages.</param>
public readonly record struct PeerCertificateContext(
    X509Certificate2 Certificate,
    IReadOnlyList<X509Certificate2> Intermediates,
    string? TargetHost,
    EndPoint? RemoteEndPoint)
{
    /// <summary>The id by which the client knows the server, such as the node id of a cluster's member; null if it knows none.</summary>
    public string? TargetId { get; init; }
}

/// <summary>Validates a peer's certificate during the handshake. Returns null to accept it, or the reason for the rejection.</summary>
/// <remarks>
/// It can block while it builds the chain, but the connection is closed after the handshake timeout. It must not throw exceptions, and must
/// not keep the certificates, because the engine disposes them.
/// </remarks>
public delegate string? PeerCertificateValidator(PeerCertificateContext context);
