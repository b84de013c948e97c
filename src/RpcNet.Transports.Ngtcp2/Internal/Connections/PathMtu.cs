using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>The UDP payload sizes that path MTU discovery tries, smallest first. Most paths carry an Ethernet frame and no more.</summary>
internal static unsafe class PathMtu
{
    // For frames of 1,500 bytes with and without a tunnel, of 4 KiB and of 9,000 bytes, and for the loopback.
    private static readonly ushort[] s_sizes = [1360, 1452, 4048, 8952, 16384];
    private static readonly ConcurrentDictionary<int, ushort[]> s_tables = new();

    /// <summary>The sizes up to <paramref name="max"/>, which is the last one. The memory is never freed.</summary>
    public static ushort* Probes(int max, out int count)
    {
        var table = s_tables.GetOrAdd(max, Build);
        count = table.Length;
        return (ushort*)Marshal.UnsafeAddrOfPinnedArrayElement(table, 0);
    }

    private static ushort[] Build(int max)
    {
        ushort[] sizes = max > 1200 ? [.. s_sizes.Where(size => size < max), (ushort)max] : [];
        var table = GC.AllocateArray<ushort>(sizes.Length, pinned: true);
        sizes.CopyTo(table, 0);
        return table;
    }
}
