namespace FetchNgtcp2;

/// <summary>The content of all libraries, as a source gave it.</summary>
/// <param name="Version">The version of Debian's packages, such as "1.24.0-1".</param>
internal sealed record LibraryBuild(string Version, IReadOnlyDictionary<Library, byte[]> Files, byte[] License)
{
    public const string LicenseName = "ngtcp2-LICENSE.txt";

    public static LibraryBuild From(IReadOnlyList<DebianPackage> packages)
    {
        var first = packages[0];
        if (packages.FirstOrDefault(package => package.Version != first.Version) is { } other)
        {
            throw new SourceException(
                $"it has both {first.Version} and {other.Version}, but all libraries must have one version");
        }

        var files = packages.ToDictionary(static package => package.Library, static package => package.Content);
        var license = first.License
            ?? throw new SourceException($"{first.Library.Package} {first.Version} has no license");
        return new LibraryBuild(first.Version, files, license);
    }
}
