namespace FetchNgtcp2;

/// <summary>One native library for one architecture.</summary>
/// <param name="Package">Debian's package that has the library.</param>
/// <param name="Architecture">Debian's name for the architecture.</param>
internal sealed record Library(string Package, string FileName, string Architecture, string RuntimeIdentifier)
{
    /// <summary>In the order of a manifest's lines.</summary>
    public static IReadOnlyList<Library> All { get; } =
    [
        new("libngtcp2-16", "libngtcp2.so.16", "arm64", "linux-arm64"),
        new("libngtcp2-crypto-gnutls8", "libngtcp2_crypto_gnutls.so.8", "arm64", "linux-arm64"),
        new("libngtcp2-16", "libngtcp2.so.16", "amd64", "linux-x64"),
        new("libngtcp2-crypto-gnutls8", "libngtcp2_crypto_gnutls.so.8", "amd64", "linux-x64"),
    ];

    /// <summary>The library's place in a NuGet package and in the output folder.</summary>
    public string Path => $"runtimes/{RuntimeIdentifier}/native/{FileName}";

    public string GetDebName(string version) => $"{Package}_{version}_{Architecture}.deb";
}
