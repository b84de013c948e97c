using System.Collections.Concurrent;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Stops the I/O threads when the process exits. The native libraries free their global state then, and a thread that still encrypts
/// would crash.
/// </summary>
internal static class ProcessExit
{
    private static readonly ConcurrentDictionary<EndpointLoop, byte> s_loops = [];

    static ProcessExit() => AppDomain.CurrentDomain.ProcessExit += (_, _) => ParkAll();

    public static void Add(EndpointLoop loop) => s_loops[loop] = 0;

    public static void Remove(EndpointLoop loop) => s_loops.TryRemove(loop, out _);

    private static void ParkAll()
    {
        foreach (var loop in s_loops.Keys)
        {
            loop.Park();
        }
    }
}
