using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace RpcNet.Architecture.Tests.Ngtcp2;

/// <summary>Makes the packages of a build of libngtcp2 without any tool. Each library is a line of text.</summary>
/// <param name="Change">Is added to each library, which gives it another checksum.</param>
/// <param name="Rebuild">Is added to the version of the packages for arm64, such as "+b1".</param>
internal sealed record FakeBuild(string Version = "50.0.0-1", string Change = "", string Rebuild = "")
{
    public const string Pool = "debian/pool/main/n/ngtcp2";

    private static readonly Library[] s_libraries =
    [
        new("libngtcp2-16", "libngtcp2.so.16", "arm64", "linux-arm64"),
        new("libngtcp2-crypto-gnutls8", "libngtcp2_crypto_gnutls.so.8", "arm64", "linux-arm64"),
        new("libngtcp2-16", "libngtcp2.so.16", "amd64", "linux-x64"),
        new("libngtcp2-crypto-gnutls8", "libngtcp2_crypto_gnutls.so.8", "amd64", "linux-x64"),
    ];

    public string Manifest => $"{Version}\n" + string.Concat(s_libraries.Select(l => FormatLine(l.Path, GetContent(l))));

    /// <summary>Returns the manifest that the files in the folder really have.</summary>
    public string ComputeManifest(string folder) => $"{Version}\n" + string.Concat(
        s_libraries.Select(library => FormatLine(library.Path, File.ReadAllBytes(Path.Combine(folder, library.Path)))));

    /// <summary>Debian's packages by their file names.</summary>
    public Dictionary<string, byte[]> CreateDebs() =>
        s_libraries.ToDictionary(l => $"{l.Package}_{GetVersion(l)}_{l.Architecture}.deb", CreateDeb);

    /// <param name="manifest">What the package claims to contain.</param>
    public byte[] CreateNuGetPackage(string manifest)
    {
        var package = new MemoryStream();
        using (var zip = new ZipArchive(package, ZipArchiveMode.Create))
        {
            Array.ForEach(s_libraries, library => Add(library.Path, GetContent(library)));
            Add("manifest.txt", Encoding.ASCII.GetBytes(manifest));
            Add("ngtcp2-LICENSE.txt", [.. "MIT"u8]);

            void Add(string path, byte[] content)
            {
                using var entry = zip.CreateEntry(path).Open();
                entry.Write(content);
            }
        }

        return package.ToArray();
    }

    private static string FormatLine(string path, byte[] content) =>
        $"{Convert.ToHexStringLower(SHA256.HashData(content))}  {path}\n";

    private static GnuTarEntry CreateFile(string path, byte[] content) =>
        new(TarEntryType.RegularFile, path) { DataStream = new MemoryStream(content) };

    // .NET can't write xz, which FetchNgtcp2Tests covers with dpkg-deb.
    private static byte[] CreateTarGz(params TarEntry[] entries)
    {
        var archive = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(archive, CompressionLevel.Fastest)))
        {
            Array.ForEach(entries, tar.WriteEntry);
        }

        return archive.ToArray();
    }

    private static byte[] CreateArMember(string name, byte[] content)
    {
        var header = Encoding.ASCII.GetBytes($"{name,-16}{0,-12}{0,-6}{0,-6}{100644,-8}{content.Length,-10}`\n");
        return [.. header, .. content, .. "\n"u8[..(content.Length % 2)]];
    }

    private byte[] CreateDeb(Library library)
    {
        var control = $"Package: {library.Package}\nVersion: {GetVersion(library)}\nArchitecture: {library.Architecture}\n";
        var path = $"./usr/lib/any-linux-gnu/{library.Name}";
        var data = CreateTarGz(
            CreateFile($"{path}.1.0", GetContent(library)),
            CreateFile($"./usr/share/doc/{library.Package}/copyright", [.. "MIT"u8]),
            new GnuTarEntry(TarEntryType.SymbolicLink, path) { LinkName = $"{library.Name}.1.0" });
        return
        [
            .. "!<arch>\n"u8,
            .. CreateArMember("debian-binary", [.. "2.0\n"u8]),
            .. CreateArMember("_odd-length", [0]),
            .. CreateArMember("control.tar.gz", CreateTarGz(CreateFile("./control", Encoding.ASCII.GetBytes(control)))),
            .. CreateArMember("data.tar.gz", data),
        ];
    }

    private string GetVersion(Library library) => library.Architecture == "arm64" ? Version + Rebuild : Version;

    private byte[] GetContent(Library library) => Encoding.ASCII.GetBytes($"{library.Path} {Version}{Change}");

    private sealed record Library(string Package, string Name, string Architecture, string Runtime)
    {
        public string Path => $"runtimes/{Runtime}/native/{Name}";
    }
}
