using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>
/// Passes the chain that a handshake accepted on to its connection. A validator doesn't know the connection, and building the chain again would
/// double the cost of validation. Safe for concurrent use.
/// </summary>
internal sealed class AcceptedChains
{
    /// <summary>More different certificates than a process validates in the seconds until a connection asks for its chain.</summary>
    private const int GenerationSize = 4096;

    private readonly ConditionalWeakTable<ITransportConnection, AcceptedChain> _open = [];
    private readonly Lock _gate = new();
    private Dictionary<string, AcceptedChain> _recent = [];
    private Dictionary<string, AcceptedChain> _older = [];

    public void Add(AcceptedChain chain)
    {
        lock (_gate)
        {
            if (_recent.Count >= GenerationSize)
            {
                (_older, _recent) = (_recent, []);
            }

            _recent[chain.Links[0].Thumbprint] = chain;
        }
    }

    /// <summary>Returns the peer's chain. It has only the peer's certificate if other code validated it, and is null without one.</summary>
    public AcceptedChain? Find(ITransportConnection connection)
    {
        if (_open.TryGetValue(connection, out var known))
        {
            return known;
        }

        try
        {
            if (connection.RemoteCertificate is not { } certificate)
            {
                return null;
            }

            var thumbprint = certificate.Thumbprint;
            lock (_gate)
            {
                known = _recent.GetValueOrDefault(thumbprint) ?? _older.GetValueOrDefault(thumbprint);
            }

            return _open.GetOrAdd(connection, known ?? new AcceptedChain([new ChainLink(certificate)], HasConfiguredAuthority: false));
        }
        catch (Exception e) when (e is CryptographicException or ObjectDisposedException)
        {
            // The connection has just ended, and its certificate with it.
            return null;
        }
    }
}

/// <summary>A peer's chain of certificates.</summary>
/// <param name="Links">The peer's own certificate, then its issuers.</param>
/// <param name="HasConfiguredAuthority">Whether one of them came from a TrustedCaPath.</param>
internal sealed record AcceptedChain(IReadOnlyList<ChainLink> Links, bool HasConfiguredAuthority)
{
    public ChainLink FirstToExpire { get; } = Links.MinBy(static l => l.NotAfter)!;
}
