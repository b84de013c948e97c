using System.Net.Quic;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Decides what the engine may use beyond the public API of System.Net.Quic. Before you widen a range of versions,
/// compare their source with <see cref="MsQuicParameters"/> and <see cref="PreparedConnect"/>.
/// </summary>
/// <param name="Library">The version of msquic; null if unknown.</param>
/// <param name="Runtime">The major version of .NET.</param>
/// <param name="HasMembers">Whether <see cref="QuicConnection"/> has all private members that the engine uses.</param>
internal sealed record MsQuicSupport(Version? Library, int Runtime, bool HasMembers)
{
    private static readonly Lazy<MsQuicSupport> s_current = new(Detect);

    public static MsQuicSupport Current => s_current.Value;

    /// <summary>Whether the engine may get a connection's handle from .NET, for the parameters in msquic.h.</summary>
    public bool ReachesConnections => IsRuntimeChecked && Library is { Major: MsQuicLibrary.ApiVersion };

    /// <summary>Whether msquicp.h is known to have QUIC_PARAM_CONN_KEEP_ALIVE_PADDING at our number.</summary>
    public bool HasPingPadding => Library is { Major: 2, Minor: >= 2 and <= 6 };

    /// <summary>Whether msquicp.h is known to have QUIC_PARAM_GLOBAL_DATAPATH_FEATURES at our number.</summary>
    public bool HasDatapathFeatures => Library is { Major: 2, Minor: >= 3 and <= 6 };

    /// <summary>
    /// Whether msquic may crash if a client's certificate is accepted after its connection has ended
    /// (microsoft/msquic#6138). Before 2.4, .NET validates on msquic's thread, so the connection can't end meanwhile.
    /// </summary>
    public bool MayCrashOnLateValidation => Library is null or { Major: 2, Minor: 4 } or { Major: 2, Minor: 5, Build: < 10 };

    /// <summary>What the engine does without; null if it has everything.</summary>
    public string? Limitation
    {
        get
        {
            if (!ReachesConnections)
            {
                return "connections end at their idle timeout instead of waiting for a paused peer, don't notice a "
                    + "path that drops large packets, keep their send buffer when memory is tight, and aren't protected from "
                    + "crashes of msquic before 2.5.10";
            }

            if (!HasPingPadding)
            {
                return "connections may not notice a path that drops large packets";
            }

            return null;
        }
    }

    public string LibraryName => Library?.ToString() ?? "(unknown version)";

    private bool IsRuntimeChecked => Runtime == 11 && HasMembers;

    private static MsQuicSupport Detect()
    {
        var runtime = Environment.Version.Major;
        if (!QuicConnection.IsSupported)
        {
            return new(Library: null, runtime, HasMembers: false);
        }

        return new(MsQuicParameters.GetVersion(), runtime, MsQuicParameters.HasMembers && PreparedConnect.HasMembers);
    }
}
