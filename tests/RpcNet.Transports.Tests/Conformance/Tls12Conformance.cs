using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Conformance;

/// <summary>The TCP engine as it runs on macOS, with this system's TLS 1.2.</summary>
public sealed class Tls12Conformance : TcpConformance
{
    private static SystemTls Platform => SystemTls.Current.HasTls13 ? SystemTls.MacOS : SystemTls.Current;

    protected override string Engine => "Tcp with TLS 1.2";

    protected override string? UnsupportedReason =>
        !SystemTls.Current.HasTls13 || TestRun.IsSlowTier
            ? null
            : "Tls12Tests has the handshakes; the rest needs RPCNET_TESTS=all.";

    protected override string? ProcessEngine => null;

    protected override ITransport CreateTransport() => new TcpTransport { Platform = Platform, AllowTls12 = true };
}
