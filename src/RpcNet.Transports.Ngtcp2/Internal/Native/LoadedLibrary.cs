using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>A copy of libngtcp2 and its GnuTLS helper in this process.</summary>
internal sealed unsafe class LoadedLibrary
{
    private const int MinimumVersion = 0x010b00;
    private const int RecommendedVersion = 0x011800;

    private LoadedLibrary(nint handle)
    {
        var info = ((delegate* unmanaged<int, NgInfo*>)NativeLibrary.GetExport(handle, "ngtcp2_version"))(0);
        Handle = handle;
        Version = Marshal.PtrToStringUTF8(info->VersionStr);
        VersionNumber = info->VersionNum;
        Path = FindMappedFile();
        Vulnerability = KnownVulnerability.CheckFile(VersionNumber, Path);
    }

    /// <summary>The helper's handle. It also finds the functions of the libngtcp2 and the GnuTLS that the helper uses.</summary>
    public nint Handle { get; }

    public string? Version { get; }

    /// <summary>The version as 0xMMmmpp.</summary>
    public int VersionNumber { get; }

    /// <summary>The file of libngtcp2, with links resolved; null if it's unknown.</summary>
    public string? Path { get; }

    /// <summary>The file's vulnerability; null if none is known.</summary>
    public string? Vulnerability { get; }

    /// <summary>The main reason to update the file; null if there's none.</summary>
    public string? Warning
    {
        get
        {
            if (Vulnerability is null && VersionNumber < RecommendedVersion)
            {
                return "versions before 1.24 can lose the streams of cancelled calls, which delays other calls";
            }

            return Vulnerability;
        }
    }

    /// <summary>Loads the copy that the system's loader finds; null if there's none, or it's too old for the engine.</summary>
    public static LoadedLibrary? LoadFromSystem() =>
        NativeLibrary.TryLoad(NgCrypto.Library, out var handle) ? KeepIfAtLeast(MinimumVersion, handle) : null;

    /// <summary>Loads the copy that came with the application; null if there's none, or it can't be loaded.</summary>
    public static LoadedLibrary? LoadFromApplication()
    {
        // The helper binds to the libngtcp2 that was loaded first. If other code holds one, a second would never be used.
        if (FindMappedFile() is not null)
        {
            return TryLoadAsset(NgCrypto.Library, out var alone)
                ? KeepIfAtLeast(Math.Max(MinimumVersion, PackagedBuild.VersionNumber), alone)
                : null;
        }

        if (!TryLoadAsset(NgApi.Library, out var core))
        {
            return null;
        }

        var hasHelper = TryLoadAsset(NgCrypto.Library, out var helper);

        // The helper keeps it loaded.
        NativeLibrary.Free(core);
        return hasHelper ? KeepIfAtLeast(MinimumVersion, helper) : null;
    }

    public void Unload() => NativeLibrary.Free(Handle);

    private static LoadedLibrary? KeepIfAtLeast(int version, nint handle)
    {
        var library = new LoadedLibrary(handle);
        if (library.VersionNumber >= version)
        {
            return library;
        }

        library.Unload();
        return null;
    }

    // The runtime knows where a package's assets are. It doesn't know those of a project reference, which the tool has too.
    // With AssemblyDirectory alone, it searches neither the system nor the working directory.
    private static bool TryLoadAsset(string name, out nint handle)
    {
        const DllImportSearchPath Search = DllImportSearchPath.AssemblyDirectory;
        var assembly = typeof(LoadedLibrary).Assembly;
        var runtime = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "linux-arm64" : "linux-x64";
        return NativeLibrary.TryLoad(name, assembly, Search, out handle)
            || NativeLibrary.TryLoad($"runtimes/{runtime}/native/{name}", assembly, Search, out handle);
    }

    private static string? FindMappedFile()
    {
        try
        {
            foreach (var line in File.ReadLines("/proc/self/maps"))
            {
                if (line.Contains("/" + NgApi.Library, StringComparison.Ordinal))
                {
                    return line[line.IndexOf('/')..];
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A sandbox may hide the list. The library works without it.
        }

        return null;
    }
}
