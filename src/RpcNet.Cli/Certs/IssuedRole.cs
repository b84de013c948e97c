using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Input;
using RpcNet.Transports;

namespace RpcNet.Cli.Certs;

/// <summary>What an identity is issued for.</summary>
/// <param name="Kind">"node", "client", "operator" or "agent".</param>
/// <param name="Owner">The name in the certificate.</param>
/// <param name="Hosts">The names and addresses at which clients call a node.</param>
internal sealed record IssuedRole(string Kind, string Owner, string[] Hosts)
{
    public const string Member = "node";

    /// <summary>Returns the role in a certificate's file; null if there's no such file, or the certificate states no role.</summary>
    /// <exception cref="IOException">The certificate can't be read, so its role is unknown.</exception>
    public static IssuedRole? Find(string path)
    {
        if (!File.Exists(path))
        {
            return null;
        }

        using var certificate = Load(path);
        var parts = CertificateUris.Read(certificate).FirstOrDefault()?.Split('/');
        if (parts is not ["spiffe:", "", _, var kind, var owner])
        {
            return null;
        }

        return kind is "client" or "operator" or "agent" ? new(kind, owner, []) : new(Member, owner, ReadHosts(certificate));
    }

    public bool IsOf(string name) => Owner.Equals(name, StringComparison.OrdinalIgnoreCase);

    public static string[] ReadHosts(X509Certificate2 certificate) =>
    [
        .. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static e => e.EnumerateDnsNames().Concat(e.EnumerateIPAddresses().Select(static a => a.ToString()))),
    ];

    private static X509Certificate2 Load(string path)
    {
        try
        {
            // A chain can be in any order.
            var chain = new CertificateFile(File.ReadAllBytes(path)).LoadCertificates().ToList();
            var identity = chain.Find(static c => CertificateUris.Read(c).Any()) ?? chain.FirstOrDefault();
            chain.FindAll(c => !ReferenceEquals(c, identity)).ForEach(static c => c.Dispose());
            return identity ?? throw new CryptographicException();
        }
        catch (CryptographicException e)
        {
            throw new IOException($"{path} is damaged, so it can't be renewed. Delete the file to issue a new identity.", e);
        }
    }
}
