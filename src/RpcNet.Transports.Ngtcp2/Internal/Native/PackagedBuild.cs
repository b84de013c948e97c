using System.Security.Cryptography;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>The build of libngtcp2 in RpcNet.Transports.Ngtcp2.Native, known without loading it.</summary>
internal static class PackagedBuild
{
    // Written by eng/FetchNgtcp2: the version of Debian's package, then the output of sha256sum.
    private static readonly string? s_manifest = ReadManifest();

    /// <summary>The version of Debian's package, such as "1.11.0-1+deb13u1"; null if RpcNet was built without it.</summary>
    public static string? PackageVersion { get; } = s_manifest?[..s_manifest.IndexOf('\n')];

    /// <summary>The version as 0xMMmmpp; 0 if RpcNet was built without the package.</summary>
    public static int VersionNumber { get; } =
        Version.TryParse(PackageVersion?.Split('-', '+', '~')[0], out var version)
            ? (version.Major << 16) | (version.Minor << 8) | version.Build
            : 0;

    /// <summary>Whether a file has the content of one in the package, wherever it is.</summary>
    public static bool Contains(string file) =>
        s_manifest is not null
        && s_manifest.Contains(Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))), StringComparison.Ordinal);

    private static string? ReadManifest()
    {
        if (typeof(PackagedBuild).Assembly.GetManifestResourceStream("ngtcp2-manifest") is not { } stream)
        {
            return null;
        }

        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
