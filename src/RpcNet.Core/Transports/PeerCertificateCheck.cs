using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Transports;

/// <summary>Validates the peer's certificate during the TLS handshake, and keeps the reason for a rejection.</summary>
internal sealed class PeerCertificateCheck(
    PeerCertificateValidator? validator, string? targetHost, EndPoint remoteEndPoint, bool acceptAbsent)
{
    private volatile string? _rejection;

    /// <summary>Why the peer was rejected; null if it wasn't.</summary>
    public string? Rejection => _rejection;

    /// <summary>The other certificates that the peer sent, in DER, since .NET disposes them after the handshake.</summary>
    public IReadOnlyList<byte[]> Intermediates { get; private set; } = [];

    /// <summary>Whether the handshake got as far as the peer's certificate.</summary>
    public bool HasRun { get; private set; }

    /// <summary>Whether a handshake over TCP had an application protocol when the certificate was validated.</summary>
    public bool HasProtocol { get; private set; }

    /// <summary>
    /// Creates the policy of one handshake. .NET builds a chain before it calls <see cref="Accept"/>, and by default downloads issuers from the URLs in
    /// the peer's certificate.
    /// </summary>
    public static X509ChainPolicy CreateChainPolicy() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
    };

    public bool Accept(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        HasRun = true;
        HasProtocol = sender is SslStream { IsServer: false, NegotiatedApplicationProtocol.Protocol.IsEmpty: false };
        _rejection = certificate switch
        {
            null => acceptAbsent ? null : "the peer presented no certificate",
            X509Certificate2 leaf when validator is not null => Validate(validator, leaf, chain),
            _ => "no validator is set for peer certificates",
        };
        return _rejection is null;
    }

    // The chain's extra store has the certificates that the peer sent, including its own. Windows may have added others.
    // System.Net.Quic with SChannel leaves it empty. There they are attached to the certificate, and only the built chain shows them.
    private static IEnumerable<X509Certificate2> FindSent(X509Chain chain) => chain.ChainPolicy.ExtraStore is { Count: > 0 } sent
        ? sent
        : chain.ChainElements.Select(static e => e.Certificate).Where(static c => c.Subject != c.Issuer);

    private string? Validate(PeerCertificateValidator check, X509Certificate2 leaf, X509Chain? chain)
    {
        IReadOnlyList<X509Certificate2> intermediates = chain is null
            ? []
            : [.. FindSent(chain).Where(c => !c.RawDataMemory.Span.SequenceEqual(leaf.RawDataMemory.Span))];
        Intermediates = [.. intermediates.Select(static c => c.RawData)];
        return check(new PeerCertificateContext(leaf, intermediates, targetHost, remoteEndPoint));
    }
}
