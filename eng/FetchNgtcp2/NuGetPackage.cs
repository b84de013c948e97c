using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;

namespace FetchNgtcp2;

/// <summary>Reads the libraries from an earlier RpcNet.Transports.Ngtcp2.Native or RpcNet.Cli.</summary>
internal static class NuGetPackage
{
    public static async Task<LibraryBuild> ReadAsync(byte[] package, Manifest pinned)
    {
        try
        {
            using var zip = new ZipArchive(new MemoryStream(package));
            var files = new Dictionary<Library, byte[]>();
            foreach (var library in Library.All)
            {
                files[library] = await FindAsync(zip, library.Path) ?? throw new SourceException(
                    $"it has no {library.Path}. Name an RpcNet.Transports.Ngtcp2.Native that was packed with libngtcp2");
            }

            var license = await FindAsync(zip, LibraryBuild.LicenseName)
                ?? throw new SourceException($"it has no {LibraryBuild.LicenseName}");

            // The package's own manifest proves nothing. Its version only explains why the checksums differ.
            var manifest = Encoding.UTF8.GetString(await FindAsync(zip, "manifest.txt") ?? []);
            var version = Regex.Match(manifest, "^[!-~]+");
            return new LibraryBuild(version.Success ? version.Value : pinned.Version, files, license);
        }
        catch (InvalidDataException e)
        {
            throw new SourceException($"it isn't a NuGet package, but perhaps an error page: {e.Message}");
        }
    }

    private static async Task<byte[]?> FindAsync(ZipArchive zip, string end)
    {
        var entry = zip.Entries.FirstOrDefault(e => $"/{e.FullName}".EndsWith($"/{end}", StringComparison.Ordinal));
        if (entry is null)
        {
            return null;
        }

        await using var content = entry.Open();
        return await BoundedReader.ReadAsync(content, end);
    }
}
