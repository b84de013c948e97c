using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Conformance;

/// <summary>Both protocols on one port. Nearly all connections use QUIC here.</summary>
[LoadIsNightly]
[NotApplicable(nameof(Process_Killed_ConnectionIsDeadWithinTheIdleTimeout), "The peer program doesn't have this engine.")]
[NotApplicable(
    nameof(ClientCertificate_ValidatorNeverReturns_ThatHandshakeEndsInTimeAndOthersAreServed),
    "The client then connects by TCP, for which the validator is asked again.")]
public sealed class QuicAndTcpConformance : TransportConformance
{
    protected override string Engine => "QuicAndTcp";

    protected override string? UnsupportedReason => Ngtcp2Transport.UnsupportedReason ?? TcpTransport.UnsupportedReason;

    protected override ITransport CreateTransport() => new QuicAndTcpTransport(new Ngtcp2Transport(), new TcpTransport());

    /// <summary>CI puts this load on each of the two engines alone.</summary>
    private sealed class LoadIsNightlyAttribute : TierAttribute
    {
        public override Tier? Choose(FoundTest test)
        {
            var isLoad = test.Method.Name.Split('_')[0] is "Load" or "Calls";
            var racesBothEngines = test.Method.Name == nameof(Load_FailedConnects_MemoryStaysFlatAndTheListenerGoesOn);
            return isLoad && !racesBothEngines ? Tier.Nightly : Tier.CI;
        }
    }
}
