using RpcNet.Transports;

namespace RpcNet.Hosting;

/// <summary>
/// A certificate with its private key, from a file, the operating system's store, or code (<see cref="UseCallback"/>), and the authorities
/// that are trusted where it is used.
/// </summary>
public class RpcNetIdentityOptions
{
    private Func<CancellationToken, ValueTask<TlsIdentity>>? _callback;

    /// <summary>
    /// A file with the certificate, followed by the intermediate certificates that issued it: PEM, or PKCS #12 (.pfx) with the private key.
    /// </summary>
    /// <value>A path, relative to the content root. Default null: none.</value>
    public string? Path { get; set; }

    /// <summary>A PEM file with the private key.</summary>
    /// <value>A path, relative to the content root. Default null: the key is in the file that Path names.</value>
    public string? KeyPath { get; set; }

    /// <summary>The password of an encrypted key or PKCS #12 file. Set it in the environment or a secret store, not in a file.</summary>
    /// <value>Default null: none.</value>
    public string? Password { get; set; }

    /// <summary>
    /// The subject of a certificate in the operating system's store, instead of Path: "CN=a.example" or "a.example". After a renewal, the new
    /// certificate is found by it.
    /// </summary>
    /// <value>Default null: none.</value>
    public string? Subject { get; set; }

    /// <summary>The SHA-1 thumbprint of a certificate in the operating system's store, where several have the same subject.</summary>
    /// <value>Hexadecimal digits. Default null: found by Subject.</value>
    public string? Thumbprint { get; set; }

    /// <summary>
    /// A PEM file with the authorities that the certificates of servers and clients must chain to. Set it when your own authority issues them.
    /// </summary>
    /// <value>
    /// A path, relative to the content root. Default null: for a named certificate, RpcNet:Certificates:TrustedCaPath; without that, the
    /// operating system's authorities for servers, and no client certificate is accepted.
    /// </value>
    public string? TrustedCaPath { get; set; }

    internal bool IsInStore => Subject is { Length: > 0 } || Thumbprint is { Length: > 0 };

    /// <summary>Whether there is a certificate, and not only authorities.</summary>
    internal bool HasIdentity => Path is { Length: > 0 } || IsInStore || _callback is not null;

    /// <summary>Takes the certificate from code, such as from a secret store.</summary>
    /// <remarks>
    /// The callback is called at the start and then every two seconds, so it should answer from a cache. New connections use a certificate with
    /// another thumbprint. When the callback throws at the start, the host doesn't start. When it throws later, the last certificate
    /// stays in use and the error is logged.
    /// </remarks>
    /// <returns>These options.</returns>
    public RpcNetIdentityOptions UseCallback(Func<CancellationToken, ValueTask<TlsIdentity>> callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        _callback = callback;
        return this;
    }

    // A method, since the configuration binder takes every property for a setting.
    internal Func<CancellationToken, ValueTask<TlsIdentity>>? GetCallback() => _callback;
}
