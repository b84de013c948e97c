using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Conformance;

/// <summary>The TCP engine as it runs on macOS, with this system's TLS 1.2.</summary>
[NightlyBesideTls13]
[NotApplicable(nameof(Process_Killed_ConnectionIsDeadWithinTheIdleTimeout), "The peer program doesn't have this engine.")]
public sealed class Tls12Conformance : TcpConformance
{
    private static SystemTls Platform => SystemTls.Current.HasTls13 ? SystemTls.MacOS : SystemTls.Current;

    protected override string Engine => "Tcp with TLS 1.2";

    protected override string? UnsupportedReason => null;

    protected override ITransport CreateTransport() => new TcpTransport { Platform = Platform, AllowTls12 = true };

    /// <summary>On a system with TLS 1.3, the handshakes in Tls12Tests are enough for CI.</summary>
    private sealed class NightlyBesideTls13Attribute() : TierAttribute(SystemTls.Current.HasTls13 ? Tier.Nightly : Tier.CI);
}
