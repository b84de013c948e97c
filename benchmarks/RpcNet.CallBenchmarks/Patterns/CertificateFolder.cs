using System.Security.Cryptography.X509Certificates;

namespace RpcNet.CallBenchmarks.Patterns;

/// <summary>Reads the certificates of an application that doesn't use RpcNet.</summary>
internal static class CertificateFolder
{
    public static X509Certificate2 LoadIdentity(string folder) =>
        X509Certificate2.CreateFromPemFile(Path.Combine(folder, "tls.crt"), Path.Combine(folder, "tls.key"));

    public static X509ChainPolicy LoadTrust(string folder) => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(Path.Combine(folder, "ca.crt")) },
        RevocationMode = X509RevocationMode.NoCheck,
    };
}
