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

    /// <summary>Whether a handshake over TCP had an application protocol when the certificate was validated.</summary>
    public bool HasProtocol { get; private set; }

    public bool Accept(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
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
    private string? Validate(PeerCertificateValidator check, X509Certificate2 leaf, X509Chain? chain)
    {
        IReadOnlyList<X509Certificate2> intermediates = chain is null
            ? []
            : [.. chain.ChainPolicy.ExtraStore.Where(c => !c.RawDataMemory.Span.SequenceEqual(leaf.RawDataMemory.Span))];
        Intermediates = [.. intermediates.Select(static c => c.RawData)];
        return check(new PeerCertificateContext(leaf, intermediates, targetHost, remoteEndPoint));
    }
}
