using System.Runtime.Versioning;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Sets the number of handshakes in progress from which msquic asks clients to prove their address with a Retry
/// (RFC 9000 section 8.1.2). msquic's default is a thousandth of the machine's memory, so on a large machine, forged
/// packets fill a listener's backlog first. The limit applies to the whole process, so it's only ever lowered.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class HandshakeLimit
{
    // msquic counts about 33 KiB for a handshake, so this is about 256 handshakes.
    private const long Bytes = 8 << 20;

    private static readonly Lock s_gate = new();

    /// <summary>Returns whether msquic has the limit now, or a lower one.</summary>
    /// <param name="alwaysRetry">Whether every client must prove its address.</param>
    public static bool TryApply(bool alwaysRetry)
    {
        var wanted = alwaysRetry ? (ushort)0 : GetShare(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        lock (s_gate)
        {
            return MsQuicParameters.GetRetryMemoryLimit() is { } current
                && (current <= wanted || MsQuicParameters.TrySetRetryMemoryLimit(wanted));
        }
    }

    /// <summary>Converts the limit to msquic's unit, 1/65,535 of the memory. Zero would mean a Retry for all.</summary>
    internal static ushort GetShare(long memoryBytes) =>
        (ushort)Math.Clamp(Bytes * ushort.MaxValue / Math.Max(memoryBytes, 1), 1, ushort.MaxValue);
}
