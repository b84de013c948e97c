using System.Net;
using System.Net.Quic;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Parameters of msquic and its connections that System.Net.Quic doesn't expose. The numbers and offsets are those of
/// msquic.h, version 2. A connection's handle is private, so create an instance only if
/// <see cref="MsQuicSupport.ReachesConnections"/>.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed unsafe class MsQuicParameters(QuicConnection connection)
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;
    private const int SetParam = 3;
    private const int GetParam = 4;
    private const uint RetryMemoryParameter = 0x01000000;
    private const uint VersionParameter = 0x01000004;
    private const uint LocalAddressParameter = 0x05000001;
    private const uint SettingsParameter = 0x05000004;
    private const uint CertificateValidParameter = 0x05000011;
    private const uint StatisticsParameter = 0x05000016;
    private const uint FeaturesParameter = 0x81000005;
    private const uint PingPaddingParameter = 0x85000003;
    private const uint SegmentationFeature = 1 << 2;
    private const ulong HasIdleTimeout = 1 << 2;
    private const ulong HasConnectionWindow = 1 << 8;
    private const ulong HasDisconnectTimeout = 1 << 15;
    private const ulong HasKeepAliveInterval = 1 << 16;
    private const ulong HasCongestionControl = 1 << 17;
    private const ulong HasMinimumMtu = 1 << 22;
    private const ulong HasMaximumMtu = 1 << 23;
    private const ulong HasSendBuffering = 1 << 24;
    private const ushort Bbr = 1;
    private const byte SendBufferingSwitch = 1;
    private const int AddressBytes = 28;
    private const uint LongestDisconnectTimeoutMs = 600_000;

    private static readonly FieldInfo? s_handle = typeof(QuicConnection).GetField("_handle", Private);
    private static readonly FieldInfo? s_shutdown = typeof(QuicConnection).GetField("_shutdownTokenSource", Private);
    private static readonly nint* s_functions = MsQuicLibrary.Open();

    private readonly SafeHandle _handle = (SafeHandle)s_handle!.GetValue(connection)!;

    public static bool HasMembers =>
        typeof(SafeHandle).IsAssignableFrom(s_handle?.FieldType) && s_shutdown?.FieldType == typeof(CancellationTokenSource);

    /// <summary>
    /// Rejects the certificate that is being validated as soon as the connection ends, so that msquic ignores the real
    /// result. .NET reports the end on msquic's thread, where a parameter overtakes a result that's already queued.
    /// </summary>
    public static void EndValidationWithConnection(QuicConnection connection)
    {
        var parameters = new MsQuicParameters(connection);
        try
        {
            ((CancellationTokenSource)s_shutdown!.GetValue(connection)!).Token.UnsafeRegister(Reject, state: null);
        }
        catch (ObjectDisposedException)
        {
            Reject(null);
        }

        void Reject(object? _)
        {
            var isValid = false;
            parameters.TryCall(SetParam, CertificateValidParameter, sizeof(bool), &isValid);
        }
    }

    /// <summary>Sets this side's idle timeout from the next packet on. The peer isn't told.</summary>
    public void SetIdleTimeout(TimeSpan timeout)
    {
        var settings = new Settings { IsSet = HasIdleTimeout, IdleTimeoutMs = (ulong)timeout.TotalMilliseconds };
        TryCall(SetParam, SettingsParameter, sizeof(Settings), &settings);
    }

    /// <summary>Removes the idle timeout, and waits for acknowledgements as long as msquic can: 10 minutes instead of 16 s.</summary>
    public void RemoveTimeouts()
    {
        var settings = new Settings { IsSet = HasIdleTimeout | HasDisconnectTimeout, DisconnectTimeoutMs = LongestDisconnectTimeoutMs };
        TryCall(SetParam, SettingsParameter, sizeof(Settings), &settings);
    }

    /// <summary>Sets the interval of keep-alives, and sends one now.</summary>
    public void SetKeepAliveInterval(TimeSpan interval)
    {
        var settings = new Settings { IsSet = HasKeepAliveInterval, KeepAliveIntervalMs = (uint)Math.Max(1, interval.TotalMilliseconds) };
        TryCall(SetParam, SettingsParameter, sizeof(Settings), &settings);
    }

    /// <summary>Migrates a client's connection to a new port at another local address. Returns whether msquic has done it.</summary>
    public bool TrySetLocalAddress(IPAddress address)
    {
        // QUIC_ADDR is a union of the system's socket addresses.
        var native = stackalloc byte[AddressBytes];
        var serialized = new IPEndPoint(address, 0).Serialize();
        serialized.Buffer.Span[..serialized.Size].CopyTo(new Span<byte>(native, AddressBytes));
        return TryCall(SetParam, LocalAddressParameter, AddressBytes, native);
    }

    /// <summary>Sets how the buffers of a connection that has started may grow. What they hold already stays.</summary>
    /// <param name="windowLimit">
    /// The size at which a stream's window stops growing. msquic takes it from the setting for the connection's window, which
    /// itself is fixed by now. It also lets only one packet for each KiB of it wait for the worker thread.
    /// </param>
    /// <param name="buffersWrites">Whether msquic copies writes and completes them early.</param>
    public void SetBuffers(int windowLimit, bool buffersWrites)
    {
        var settings = new Settings
        {
            IsSet = HasConnectionWindow | HasSendBuffering,
            ConnFlowControlWindow = (uint)windowLimit,
            Switches = buffersWrites ? SendBufferingSwitch : default,
        };
        TryCall(SetParam, SettingsParameter, sizeof(Settings), &settings);
    }

    /// <summary>Pads packets with a PING by this many bytes, instead of to the full MTU, if msquic can.</summary>
    public void SetPingPadding(ushort bytes)
    {
        if (MsQuicSupport.Current.HasPingPadding)
        {
            TryCall(SetParam, PingPaddingParameter, sizeof(ushort), &bytes);
        }
    }

    /// <summary>Selects BBR, which is only possible before the connection has started. Returns whether msquic accepted it.</summary>
    public bool TryUseBbr()
    {
        var settings = new Settings { IsSet = HasCongestionControl, CongestionControlAlgorithm = Bbr };
        return TryCall(SetParam, SettingsParameter, sizeof(Settings), &settings);
    }

    /// <summary>Fixes the size of IP packets, which is only possible before the connection has started.</summary>
    public void SetMtu(ushort mtu)
    {
        var settings = new Settings { IsSet = HasMinimumMtu | HasMaximumMtu, MinimumMtu = mtu, MaximumMtu = mtu };
        TryCall(SetParam, SettingsParameter, sizeof(Settings), &settings);
    }

    /// <summary>Waits for msquic's worker thread. Returns null if the connection is disposed.</summary>
    public MsQuicStatistics? ReadStatistics()
    {
        MsQuicStatistics statistics = default;
        var length = sizeof(MsQuicStatistics);
        return TryCall(GetParam, StatisticsParameter, (nint)(&length), &statistics) ? statistics : null;
    }

    /// <summary>The share of the memory, in 1/65,535, that handshakes of the process can use without a Retry; null if unknown.</summary>
    public static ushort? GetRetryMemoryLimit()
    {
        ushort limit = 0;
        var length = sizeof(ushort);
        return TryCall(handle: 0, GetParam, RetryMemoryParameter, (nint)(&length), &limit) ? limit : null;
    }

    public static bool TrySetRetryMemoryLimit(ushort limit) => TryCall(handle: 0, SetParam, RetryMemoryParameter, sizeof(ushort), &limit);

    /// <summary>Null if unknown.</summary>
    public static Version? GetVersion()
    {
        var parts = stackalloc int[4];
        var length = 4 * sizeof(int);
        if (!TryCall(handle: 0, GetParam, VersionParameter, (nint)(&length), parts))
        {
            return null;
        }

        return new Version(parts[0], parts[1], parts[2]);
    }

    /// <summary>False also if msquic doesn't say, as before the first listener or connection.</summary>
    public static bool HasSegmentationOffload()
    {
        if (!MsQuicSupport.Current.HasDatapathFeatures)
        {
            return false;
        }

        uint features = 0;
        var length = sizeof(uint);
        return TryCall(handle: 0, GetParam, FeaturesParameter, (nint)(&length), &features) && (features & SegmentationFeature) != 0;
    }

    // SetParam takes the buffer's length, and GetParam a pointer to it. Parameters of the process have no handle.
    private static bool TryCall(nint handle, int function, uint parameter, nint length, void* buffer) =>
        s_functions != null && ((delegate* unmanaged[Cdecl]<nint, uint, nint, void*, int>)s_functions[function])(handle, parameter, length, buffer) == 0;

    private bool TryCall(int function, uint parameter, nint length, void* buffer)
    {
        var isHeld = false;
        try
        {
            _handle.DangerousAddRef(ref isHeld);
            return TryCall(_handle.DangerousGetHandle(), function, parameter, length, buffer);
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
        finally
        {
            if (isHeld)
            {
                _handle.DangerousRelease();
            }
        }
    }

    /// <summary>QUIC_SETTINGS.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 144)]
    private struct Settings
    {
        [FieldOffset(0)]
        public ulong IsSet;

        [FieldOffset(24)]
        public ulong IdleTimeoutMs;

        [FieldOffset(56)]
        public uint ConnFlowControlWindow;

        [FieldOffset(84)]
        public uint DisconnectTimeoutMs;

        [FieldOffset(88)]
        public uint KeepAliveIntervalMs;

        [FieldOffset(92)]
        public ushort CongestionControlAlgorithm;

        [FieldOffset(102)]
        public ushort MinimumMtu;

        [FieldOffset(104)]
        public ushort MaximumMtu;

        [FieldOffset(106)]
        public byte Switches;
    }
}
