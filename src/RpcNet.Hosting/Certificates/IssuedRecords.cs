using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Hosting.Certificates;

/// <summary>The copies that an authority keeps of its certificates, in issued/NAME and revoked/NAME.</summary>
/// <param name="directory">The authority's folder.</param>
internal sealed class IssuedRecords(string directory)
{
    private const string Pattern = "*.crt";

    private string Issued => Path.Combine(directory, "issued");

    private string Revoked => Path.Combine(directory, "revoked");

    /// <summary>Marks a new authority as one that has issued nothing.</summary>
    public void Create() => Directory.CreateDirectory(Issued);

    public void Add(string name, X509Certificate2 certificate)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Issued, name)).FullName;
        CertificateIssuer.Write(Path.Combine(folder, $"{certificate.SerialNumber}.crt"), certificate.ExportCertificatePem());
    }

    /// <summary>Returns the files of the certificates that were issued to exactly this name, and aren't revoked.</summary>
    public string[] FindRevocable(string name) => ListFiles(Path.Combine(Issued, name));

    public void MarkRevoked(string name)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Revoked, name)).FullName;
        foreach (var file in FindRevocable(name))
        {
            File.Move(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        }

        Directory.Delete(Path.Combine(Issued, name), recursive: true);
    }

    /// <summary>Returns the files that show what a name in any case stands for. Revoked certificates count if it has no others.</summary>
    public string[] FindCurrent(string name) => Find(Issued, name) is [_, ..] issued ? issued : Find(Revoked, name);

    /// <summary>
    /// Whether certificates may have been issued that have no record. A stored folder may lack those of revoked ones, and a copy
    /// of an authority may have only its key.
    /// </summary>
    public bool MayBeIncomplete()
    {
        var list = Path.Combine(directory, CertificateFolder.RevocationList);
        var recorded = Directory.Exists(Revoked) ? Directory.GetFiles(Revoked, Pattern, SearchOption.AllDirectories).Length : 0;
        return !Directory.Exists(Issued) || RevocationLists.CountEntries(File.ReadAllBytes(list)) > recorded;
    }

    private static string[] Find(string parent, string name) => !Directory.Exists(parent) ? [] :
    [
        .. Directory.GetDirectories(parent)
            .Where(folder => Path.GetFileName(folder).Equals(name, StringComparison.OrdinalIgnoreCase))
            .SelectMany(ListFiles),
    ];

    private static string[] ListFiles(string folder) => Directory.Exists(folder) ? Directory.GetFiles(folder, Pattern) : [];
}
