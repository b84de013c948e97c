using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Hosting.Certificates;

/// <summary>
/// The revocation lists of a process: the file that RevocationListPath names, and each ca.crl beside a certificate or an authority.
/// </summary>
internal sealed class RevocationFiles
{
    private const string Key = $"{RpcNetOptions.SectionName}:Certificates";

    private readonly Dictionary<string, RevocationLists> _byPath = [];
    private readonly List<string> _problems = [];

    /// <summary>Why files can't be used. If there's any such file, the earlier lists still apply.</summary>
    public IReadOnlyList<string> Problems => _problems;

    /// <summary>The earliest time for which an authority promised a newer list.</summary>
    public DateTimeOffset NextUpdate => _byPath.Values.Select(static l => l.NextUpdate).Append(DateTimeOffset.MaxValue).Min();

    /// <summary>Returns the full paths at which a list counts without a setting, whether or not a file is there now.</summary>
    /// <param name="sources">The options.</param>
    /// <param name="root">What relative paths start from.</param>
    public static IEnumerable<string> ListPlaces(CertificateSources sources, string root)
    {
        var files = sources.Identities.SelectMany(static i => new[] { i.Path, i.TrustedCaPath }).Append(sources.Process.Cluster.TrustedCaPath);
        var folders = Resolve(files).Select(Path.GetDirectoryName).OfType<string>().Concat(Resolve([sources.Process.Directory]));
        return folders.Select(static folder => Path.Combine(folder, CertificateFolder.RevocationList)).Distinct();

        IEnumerable<string> Resolve(IEnumerable<string?> paths) =>
            paths.Where(static path => !string.IsNullOrEmpty(path)).Select(path => CertificateFiles.Resolve(root, path!));
    }

    /// <param name="sources">The options.</param>
    /// <param name="root">What relative paths start from.</param>
    /// <param name="authorities">Those that may have signed the lists.</param>
    /// <param name="last">The lists in use; null at the start.</param>
    /// <param name="now">To judge the validity.</param>
    public static RevocationFiles Read(
        CertificateSources sources, string root, IReadOnlyCollection<X509Certificate2> authorities, RevocationFiles? last, DateTimeOffset now)
    {
        var files = new RevocationFiles();
        var earlier = last?._byPath ?? [];
        string? configured = null;
        if (sources.Process.RevocationListPath is { Length: > 0 } named)
        {
            configured = CertificateFiles.Resolve(root, named);
            files.Add(root, named, $"{Key}:RevocationListPath = '{named}'", authorities, now);
        }

        // Deleting a list must not let revoked peers back in.
        foreach (var path in ListPlaces(sources, root).Where(p => p != configured && (File.Exists(p) || earlier.ContainsKey(p))))
        {
            files.Add(root, path, $"{Key}: the revocation list '{path}'", [.. authorities, .. ReadAuthorityBeside(path)], now);
        }

        if (files._problems.Count > 0)
        {
            foreach (var (path, lists) in earlier)
            {
                files._byPath.TryAdd(path, lists);
            }
        }

        return files;
    }

    /// <returns>Why the certificate isn't accepted; null if it isn't on a list.</returns>
    public string? Judge(ChainLink certificate) => _byPath.Values.Select(l => l.Judge(certificate)).FirstOrDefault(static r => r is not null);

    /// <summary>A folder's ca.crl belongs to its ca.crt, even if this process trusts only another authority in that folder.</summary>
    private static X509Certificate2Collection ReadAuthorityBeside(string list)
    {
        try
        {
            var file = CertificateFiles.Open(Path.GetDirectoryName(list)!, CertificateFolder.Authority, setting: "");
            return CertificateFiles.LoadCertificates(file, setting: "");
        }
        catch (RpcNetStartupException)
        {
            // Then a trusted authority must have signed the list.
            return [];
        }
    }

    private void Add(string root, string path, string setting, IReadOnlyCollection<X509Certificate2> authorities, DateTimeOffset now)
    {
        try
        {
            var file = CertificateFiles.Open(root, path, setting);
            _byPath[CertificateFiles.Resolve(root, path)] = RevocationLists.Load(file, setting, authorities, now);
        }
        catch (RpcNetStartupException e)
        {
            _problems.AddRange(e.Problems);
        }
    }
}
