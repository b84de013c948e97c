using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Transports.Ngtcp2.Internal.Tls;

/// <summary>
/// The parsed certificates of accepted peers, since parsing takes a third of the time of a resumed handshake. A cached certificate is
/// validated again for each connection. When the cache is full, the least recently used one is removed, and not disposed: a validator may
/// be using it. Any thread.
/// </summary>
internal sealed class CertificateCache(int capacity)
{
    private readonly Lock _gate = new();

    // The least recently used certificate comes first.
    private readonly OrderedDictionary<byte[], X509Certificate2> _entries = new(new ByContent());

    /// <summary>Returns the parsed certificate; null if it isn't cached.</summary>
    /// <param name="der">The certificate in DER.</param>
    public X509Certificate2? Find(byte[] der)
    {
        lock (_gate)
        {
            _entries.Remove(der, out var certificate);
            if (certificate is null || IsDisposed(certificate))
            {
                return null;
            }

            _entries.Add(der, certificate);
            return certificate;
        }
    }

    /// <summary>Adds a certificate, or disposes it if an equal one is cached.</summary>
    /// <param name="der">The certificate in DER.</param>
    /// <param name="certificate">The parsed certificate.</param>
    public void Add(byte[] der, X509Certificate2 certificate)
    {
        if (IsDisposed(certificate))
        {
            return;
        }

        lock (_gate)
        {
            if (_entries.ContainsKey(der))
            {
                certificate.Dispose();
                return;
            }

            _entries.Add(der, certificate);
            if (_entries.Count > capacity)
            {
                _entries.RemoveAt(0);
            }
        }
    }

    // A validator may have disposed it, although it shouldn't.
    private static bool IsDisposed(X509Certificate2 certificate) => certificate.Handle == 0;

    private sealed class ByContent : IEqualityComparer<byte[]>
    {
        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] value)
        {
            var hash = default(HashCode);
            hash.AddBytes(value);
            return hash.ToHashCode();
        }
    }
}
