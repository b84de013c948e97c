using System.Diagnostics;
using System.Net.Quic;
using System.Runtime.InteropServices;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Opens the copy of msquic that System.Net.Quic uses, through msquic's public entry point.</summary>
internal static unsafe class MsQuicLibrary
{
    public const int ApiVersion = 2;

    /// <summary>Returns QUIC_API_TABLE, which is never closed; null if the library isn't found.</summary>
    public static nint* Open()
    {
        // IsSupported makes .NET load the library.
        if (!QuicConnection.IsSupported || !TryFind(out var library))
        {
            return null;
        }

        var open = (delegate* unmanaged[Cdecl]<uint, nint**, int>)NativeLibrary.GetExport(library, "MsQuicOpenVersion");
        nint* functions = null;
        if (open(ApiVersion, &functions) != 0)
        {
            return null;
        }

        return functions;
    }

    private static bool TryFind(out nint library)
    {
        if (OperatingSystem.IsWindows())
        {
            return TryFindOnlyModule("msquic.dll", out library);
        }

        // The same names and the same assembly as in .NET's own search lead to the same file.
        var name = OperatingSystem.IsMacOS() ? "libmsquic.dylib" : "libmsquic.so";
        var assembly = typeof(QuicException).Assembly;
        return NativeLibrary.TryLoad($"{name}.{ApiVersion}", assembly, searchPath: null, out library)
            || NativeLibrary.TryLoad(name, assembly, searchPath: null, out library);
    }

    /// <summary>An application can load a second copy, which must never get the handles of .NET's copy.</summary>
    internal static bool TryFindOnlyModule(string name, out nint library)
    {
        library = 0;
        using var process = Process.GetCurrentProcess();
        try
        {
            var copies = process.Modules.Cast<ProcessModule>()
                .Where(module => name.Equals(module.ModuleName, StringComparison.OrdinalIgnoreCase))
                .ToList();
            return copies is [var only] && NativeLibrary.TryLoad(only.FileName, out library);
        }
        catch (ExternalException)
        {
            return false;
        }
    }
}
