using System.Net.Quic;
using System.Runtime.Versioning;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Keeps msquic's batches within their buffer. On Linux without UDP segmentation offload, msquic before 2.5 writes up
/// to 53 packets of any size into 65,535 bytes, which corrupts the heap (CxPlatSendDataFinalizeSendBuffer). So this
/// lowers the packet size there.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class SendBatchGuard
{
    private const int PacketsPerBatch = 53;
    private const int IPv4AndUdpHeaders = 28;
    private const ushort SafeMtu = (ushort.MaxValue / PacketsPerBatch) + IPv4AndUdpHeaders;

    public static bool MayBeNeeded => OperatingSystem.IsLinux() && MsQuicSupport.Current.Library is { Major: 2, Minor: < 5 };

    /// <summary>Call it before the connection starts. A default for the process would be lost with the next setting.</summary>
    public static void Apply(QuicConnection connection)
    {
        if (MayBeNeeded && !MsQuicParameters.HasSegmentationOffload())
        {
            new MsQuicParameters(connection).SetMtu(SafeMtu);
        }
    }
}
