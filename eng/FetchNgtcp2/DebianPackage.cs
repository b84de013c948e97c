using System.Text;
using System.Text.RegularExpressions;

namespace FetchNgtcp2;

/// <summary>What RpcNet takes from one of Debian's packages.</summary>
/// <param name="Version">The package's version without the suffix of a rebuild.</param>
internal sealed record DebianPackage(Library Library, string Version, byte[] Content, byte[]? License)
{
    // Earlier versions have CVE-2026-40170.
    private static readonly Version Minimum = new(1, 22, 1);

    public static async Task<DebianPackage> ReadAsync(Library library, byte[] deb, string name)
    {
        var archive = await DebianArchive.ReadAsync(deb, name);
        var control = Encoding.UTF8.GetString(archive.Find("/control") ?? []);
        if (GetField(control, "Architecture") != library.Architecture)
        {
            throw new SourceException($"{name} isn't for {library.Architecture}");
        }

        // Debian adds "+b1" when it builds the same source again, often for one architecture only.
        var version = Regex.Replace(GetField(control, "Version"), @"\+b[0-9]+$", "");
        if (!System.Version.TryParse(version.Split('-', '+', '~')[0], out var upstream) || upstream < Minimum)
        {
            throw new SourceException($"it has {library.Package} {version}, but RpcNet needs {Minimum} or later");
        }

        var content = archive.Find($"/{library.FileName}")
            ?? throw new SourceException($"{library.Package} {version} has no {library.FileName}");
        return new DebianPackage(library, version, content, archive.Find($"/{library.Package}/copyright"));
    }

    private static string GetField(string control, string name) =>
        Regex.Match(control, $"^{name}: *([!-~]+)", RegexOptions.Multiline).Groups[1].Value;
}
