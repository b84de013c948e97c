namespace FetchNgtcp2;

/// <summary>Takes the pinned packages straight from a mirror's pool. The checksums replace apt's signatures.</summary>
internal static class DebianMirror
{
    private const string Pool = "pool/main/n/ngtcp2";

    // The manifest doesn't say whether it names a rebuild. Few versions are rebuilt more often than this.
    private static readonly string[] RebuildSuffixes = ["", "+b1", "+b2", "+b3", "+b4"];

    public static async Task<LibraryBuild> ReadAsync(Uri mirror, Manifest pinned)
    {
        var packages = new List<DebianPackage>();
        foreach (var library in Library.All)
        {
            packages.Add(await DownloadAsync(mirror, library, pinned));
        }

        return LibraryBuild.From(packages);
    }

    private static async Task<DebianPackage> DownloadAsync(Uri mirror, Library library, Manifest pinned)
    {
        string? otherBuild = null;
        var pool = $"{mirror.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{Pool}";
        foreach (var suffix in RebuildSuffixes)
        {
            var name = library.GetDebName(pinned.Version + suffix);
            if (await Downloader.GetAsync(new Uri($"{pool}/{Uri.EscapeDataString(name)}{mirror.Query}")) is not { } deb)
            {
                continue;
            }

            var package = await DebianPackage.ReadAsync(library, deb, name);
            if (pinned.Contains(library, package.Content))
            {
                return package;
            }

            otherBuild = name;
        }

        const string Remedy = "If Debian has replaced that build, name an earlier RpcNet.Transports.Ngtcp2.Native package";
        if (otherBuild is not null)
        {
            throw new SourceException(
                $"the library in {otherBuild} doesn't have the checksum in eng/ngtcp2-manifest.txt. {Remedy}");
        }

        throw new SourceException(
            $"it has no {Pool}/{library.GetDebName(pinned.Version)}. A mirror's address usually ends in /debian. {Remedy}");
    }
}
