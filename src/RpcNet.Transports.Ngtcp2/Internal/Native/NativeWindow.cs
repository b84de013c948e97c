using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>
/// Finds the congestion window in the memory of a connection. libngtcp2 has a function that reads it, but none that sets
/// it or that adds an algorithm. No layout is assumed: a place counts only if the library reports what was written there.
/// </summary>
internal static unsafe class NativeWindow
{
    private const int Unknown = -1;
    private const int Missing = -2;

    private static volatile int s_index = Unknown;

    /// <summary>Whether a search has failed, so that this library's own algorithms must do.</summary>
    public static bool IsMissing => s_index == Missing;

    /// <summary>Returns the window's address, or null. Call it on the connection's thread.</summary>
    public static ulong* Find(nint connection)
    {
        if (s_index == Unknown)
        {
            s_index = Search(connection);
        }

        return IsMissing ? null : (ulong*)connection + s_index;
    }

    private static int Search(nint connection)
    {
        var words = (ulong*)connection;
        var bytes = NativeChecks.Enabled ? CheckedMemory.SizeOf(connection) : AllocatedSize(connection);
        var window = Read(connection);
        for (var index = 0; index < (int)(bytes / sizeof(ulong)); index++)
        {
            if (words[index] != window)
            {
                continue;
            }

            words[index] = window + 1;
            var isWindow = Read(connection) == window + 1;
            words[index] = window;
            if (isWindow)
            {
                return index;
            }
        }

        return Missing;
    }

    // Looked up in the whole process and not in libc, since a preloaded allocator may have replaced malloc.
    private static nuint AllocatedSize(nint block) =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_usable_size", out var function)
            ? ((delegate* unmanaged[Cdecl]<nint, nuint>)function)(block)
            : 0;

    private static ulong Read(nint connection)
    {
        NgConnectionInfo info;
        NgApi.GetConnectionInfo(connection, NgApi.ConnectionInfoVersion, &info);
        return info.Cwnd;
    }
}
