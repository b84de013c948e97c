using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Conformance;

/// <summary>Both protocols on one port. Nearly all connections use QUIC here.</summary>
public sealed class QuicAndTcpConformance : TransportConformance
{
    protected override string Engine => "QuicAndTcp";

    protected override string? UnsupportedReason => Ngtcp2Transport.UnsupportedReason ?? TcpTransport.UnsupportedReason;

    protected override string? WhyNoValidatorHangs => "the client then connects by TCP, for which the validator is asked again";

    public override ValueTask InitializeAsync()
    {
        var test = TestContext.Current.TestMethod!.MethodName;
        Assert.SkipWhen(
            !TestRun.IsSlowTier
                && (test.StartsWith("Load_", StringComparison.Ordinal) || test.StartsWith("Calls_", StringComparison.Ordinal))
                && test != nameof(Load_FailedConnects_MemoryStaysFlatAndTheListenerGoesOn),
            "set RPCNET_TESTS=all: the fast tier puts this load on each of the two engines alone");
        return base.InitializeAsync();
    }

    protected override ITransport CreateTransport() => new QuicAndTcpTransport(new Ngtcp2Transport(), new TcpTransport());
}
