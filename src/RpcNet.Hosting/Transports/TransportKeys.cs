using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Input;

namespace RpcNet.Hosting.Transports;

/// <summary>
/// The secrets of this process's QUIC engine, derived from the file with the private key. They're the same after a restart. So peers of a process
/// that crashed learn at once that their connections are gone (RFC 9000 section 10.3), and their next handshakes are short. Both are empty, for
/// random ones, when the private key isn't in a file or the process listens on no fixed port.
/// </summary>
/// <param name="Resets">For stateless resets and address tokens.</param>
/// <param name="Tickets">For session tickets. Who learns one of the secrets can't compute the other.</param>
internal sealed record TransportKeys(ReadOnlyMemory<byte> Resets, ReadOnlyMemory<byte> Tickets)
{
    private const int Length = 32;

    public static TransportKeys Derive(RpcNetSettings settings, IHostEnvironment environment)
    {
        // A key that two endpoints share lets one of them be asked for the resets of the other (RFC 9000 section 21.11).
        var addresses = settings.Options.Servers.Values.Select(static s => s.Address)
            .Prepend(settings.ListenAddress)
            .Where(AddressText.HasFixedPort)
            .ToList();
        if (addresses.Count == 0 || ReadPrivateKey(settings.Options.Certificates, environment) is not { } secret)
        {
            return new TransportKeys(default, default);
        }

        var place = string.Join(' ', [Environment.MachineName, settings.Options.Cluster.AdvertiseAddress, .. addresses]);
        var salt = Encoding.UTF8.GetBytes(settings.Options.Certificates.Password ?? "");
        return new TransportKeys(DeriveFor("stateless reset"), DeriveFor("session tickets"));

        byte[] DeriveFor(string purpose) =>
            HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, Length, salt, info: Encoding.UTF8.GetBytes($"rpcnet {purpose} {place}"));
    }

    private static byte[]? ReadPrivateKey(RpcNetCertificateOptions certificates, IHostEnvironment environment)
    {
        var path = certificates switch
        {
            { KeyPath: { Length: > 0 } key } => CertificateFiles.Resolve(environment.ContentRootPath, key),
            { Path: { Length: > 0 } both } => CertificateFiles.Resolve(environment.ContentRootPath, both),
            { HasIdentity: false } when environment.IsDevelopment() => DevelopmentCertificates.KeyPathIn(
                DevelopmentCertificates.DirectoryFor(certificates.DevelopmentDirectory, environment.ContentRootPath, DevelopmentCertificates.GetUserFolder())),
            _ => null,
        };
        try
        {
            return path is null ? null : File.ReadAllBytes(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Development certificates are created later in the first start. For others, reading the certificate reports what's wrong.
            return null;
        }
    }
}
