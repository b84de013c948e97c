using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>Loads the native libraries once, and tells what is missing: design/decisions/0039-libngtcp2-comes-with-the-packages.md.</summary>
internal static unsafe class NativeLibraries
{
    private static readonly Lazy<LoadResult> s_result = new(Load);

    private sealed record LoadResult(string? Reason, LoadedLibrary? Library);

    /// <summary>Why the engine can't run on this machine; null if it can.</summary>
    public static string? UnsupportedReason => s_result.Value.Reason;

    /// <summary>The copy of libngtcp2 that the engine uses; null if it isn't loaded.</summary>
    public static LoadedLibrary? Loaded => s_result.Value.Library;

    /// <summary>The version of libngtcp2; null if it isn't loaded.</summary>
    public static string? Version => Loaded?.Version;

    /// <summary>The version as 0xMMmmpp; 0 if libngtcp2 isn't loaded.</summary>
    public static int VersionNumber => Loaded?.VersionNumber ?? 0;

    /// <summary>The address of a function of the crypto library, for use as a callback of libngtcp2.</summary>
    public static nint CryptoExport(string name) => NativeLibrary.GetExport(Loaded?.Handle ?? 0, name);

    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "Without the resolver, any import could load a second copy.")]
    internal static void ResolveImportsFromOneHandle() => NativeLibrary.SetDllImportResolver(
        typeof(NativeLibraries).Assembly,
        static (name, _, _) => name is NgApi.Library or NgCrypto.Library or GnuTls.Library ? Loaded?.Handle ?? 0 : 0);

    private static LoadResult Load()
    {
        if (!OperatingSystem.IsLinux() || sizeof(nint) != 8)
        {
            return Missing("The ngtcp2 engine runs only on 64-bit Linux. Use System.Net.Quic.");
        }

        // On musl, NuGet falls back to the assets for glibc.
        var hasGlibc = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "gnu_get_libc_version", out _);
        if (!hasGlibc)
        {
            return LoadedLibrary.LoadFromSystem() is { } own
                ? new(null, own)
                : Missing("RpcNet's copy of libngtcp2 needs glibc. On Alpine, use System.Net.Quic: apk add libmsquic.");
        }

        if (!NativeLibrary.TryLoad(GnuTls.Library, out var gnuTls))
        {
            return Missing(LinuxSystem.Detect().ExplainMissingGnuTls());
        }

        if (!IsRecentGnuTls(gnuTls))
        {
            return Missing("The system's GnuTLS is older than 3.7.2. Use a newer system, or System.Net.Quic.");
        }

        return Choose() is { } library
            ? new(null, library)
            : Missing(LinuxSystem.Detect().ExplainMissingNgtcp2(wasPackaged: PackagedBuild.PackageVersion is not null));
    }

    private static LoadedLibrary? Choose()
    {
        var system = LoadedLibrary.LoadFromSystem();
        if (system is { Vulnerability: null } && system.VersionNumber >= PackagedBuild.VersionNumber)
        {
            return system;
        }

        system?.Unload();
        return LoadedLibrary.LoadFromApplication() ?? LoadedLibrary.LoadFromSystem();
    }

    private static bool IsRecentGnuTls(nint handle)
    {
        var checkVersion = (delegate* unmanaged<byte*, nint>)NativeLibrary.GetExport(handle, "gnutls_check_version");
        fixed (byte* minimum = "3.7.2\0"u8)
        {
            return checkVersion(minimum) != 0;
        }
    }

    private static LoadResult Missing(string reason) => new(reason, null);
}
