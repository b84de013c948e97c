using System.Text.RegularExpressions;

namespace FetchNgtcp2;

/// <summary>Tells from an address or a path what kind of source it is.</summary>
internal static class Source
{
    public static async Task<LibraryBuild> ReadAsync(string source, Manifest pinned)
    {
        if (Directory.Exists(source))
        {
            return await DebianFolder.ReadAsync(source);
        }

        if (File.Exists(source))
        {
            return await NuGetPackage.ReadAsync(await BoundedReader.ReadFileAsync(source), pinned);
        }

        if (!Uri.TryCreate(source, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
        {
            throw new SourceException("it's neither a file, a folder, nor an address that starts with https:// or http://");
        }

        if (!address.AbsolutePath.EndsWith(".nupkg", StringComparison.OrdinalIgnoreCase))
        {
            return await DebianMirror.ReadAsync(address, pinned);
        }

        var package = await Downloader.GetAsync(address) ?? throw new SourceException("the server has no such file");
        return await NuGetPackage.ReadAsync(package, pinned);
    }

    /// <summary>Leaves out an address's password and query, because build logs are often public.</summary>
    public static string Describe(string source)
    {
        if (!source.Contains("://", StringComparison.Ordinal))
        {
            return source;
        }

        return Regex.Replace(source, "(?<=://).*@", "").Split('?')[0];
    }
}
