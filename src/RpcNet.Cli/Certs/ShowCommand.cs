using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Cli.Commands;
using RpcNet.Cluster;
using RpcNet.Hosting.Certificates;
using RpcNet.Input;

namespace RpcNet.Cli.Certs;

internal static class ShowCommand
{
    public static Command Create()
    {
        var path = new Argument<string>("PATH")
        {
            Description = "A PEM or DER file, or a folder with *.crt, *.cer and *.pem files.",
            DefaultValueFactory = static _ => "certs",
        };
        return new Command("show", "Shows whose certificates are in a file or folder and when they expire. The exit code is 1 if one has expired.") { path }
            .Runs((result, output) => Show(result.GetValue(path)!, output, TimeProvider.System));
    }

    public static int Show(string path, TextWriter output, TimeProvider time)
    {
        var files = Directory.Exists(path)
            ? Directory.GetFiles(path).Where(static f => Path.GetExtension(f) is ".crt" or ".pem" or ".cer").Order(StringComparer.Ordinal).ToList()
            : [path];
        var hasExpired = false;
        var count = 0;
        foreach (var file in files)
        {
            foreach (var certificate in Load(file))
            {
                count++;
                var left = certificate.NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime;
                hasExpired |= left < TimeSpan.Zero;
                output.WriteLine($"{file}: {certificate.Subject}");
                output.WriteLine($"  for      {PurposeOf(certificate)}");
                output.WriteLine($"  issuer   {certificate.Issuer}");
                output.WriteLine($"  expires  {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}, {(left < TimeSpan.Zero ? "EXPIRED" : $"in {left.Days} days")}");
                certificate.Dispose();
            }
        }

        return count > 0 ? hasExpired ? 1 : 0 : throw new IOException($"{path} has no certificates in PEM.");
    }

    private static X509Certificate2Collection Load(string file)
    {
        try
        {
            return new CertificateFile(File.ReadAllBytes(file)).LoadCertificates();
        }
        catch (CryptographicException e)
        {
            throw new IOException($"{file}: {e.Message}", e);
        }
    }

    private static string PurposeOf(X509Certificate2 certificate)
    {
        if (certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(static e => e.CertificateAuthority))
        {
            return "an authority";
        }

        var hosts = IssuedRole.ReadHosts(certificate);
        var names = hosts.Length > 0 ? $"{string.Join(", ", hosts)}" : "no host";
        return AgentName.Find(certificate) is { } agent ? $"the agent '{agent.Name}' of the cluster '{agent.Cluster}'"
            : MemberName.Find(certificate) is { } node ? $"the node '{node.NodeId}' of the cluster '{node.Cluster}', reached at {names}"
            : names;
    }
}
