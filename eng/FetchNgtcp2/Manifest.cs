using System.Security.Cryptography;

namespace FetchNgtcp2;

/// <summary>Names a build of the libraries: its version, and then a line for each file as sha256sum prints it.</summary>
internal sealed class Manifest(string[] lines)
{
    public string Version => lines[0];

    public static Manifest Read(string file)
    {
        var lines = File.ReadAllLines(file).Where(static line => line.Length > 0).ToArray();
        if (lines.Length == 0)
        {
            throw new IOException($"{file} is empty");
        }

        return new Manifest(lines);
    }

    public static Manifest Of(LibraryBuild build) =>
        new([build.Version, .. Library.All.Select(library => FormatLine(library, build.Files[library]))]);

    public bool Contains(Library library, byte[] content) => lines.Contains(FormatLine(library, content));

    public bool Matches(LibraryBuild build) => Of(build).ToString() == ToString();

    /// <exception cref="SourceException">The manifest names another build.</exception>
    public void Verify(LibraryBuild build)
    {
        if (Matches(build))
        {
            return;
        }

        var found = $"it has a build of {build.Version}";
        if (build.Version == Version && Library.All.FirstOrDefault(l => !Contains(l, build.Files[l])) is { } changed)
        {
            found = $"its {changed.Path} has another checksum";
        }

        throw new SourceException(
            $"{found}, but a release needs {Version} with the checksums in eng/ngtcp2-manifest.txt, "
            + "and so does Ngtcp2Source");
    }

    /// <summary>The file's text. RpcNet reads it at run time, and expects LF on every system.</summary>
    public override string ToString() => string.Join('\n', lines) + '\n';

    private static string FormatLine(Library library, byte[] content) =>
        $"{Convert.ToHexStringLower(SHA256.HashData(content))}  {library.Path}";
}
