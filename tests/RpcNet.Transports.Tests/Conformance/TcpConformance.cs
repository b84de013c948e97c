using System.Net;
using RpcNet.Testing.FaultProxy;

namespace RpcNet.Transports.Tests.Conformance;

[NotApplicable(nameof(Path_Rebinding_ConnectionGoesOn), "A connection of this engine can't change its address.")]
[Tier(Tier.CI)]
public class TcpConformance : TransportConformance
{
    protected override string Engine => "Tcp";

    protected override string? UnsupportedReason => TcpTransport.UnsupportedReason;

    protected override string? ProcessEngine => "Tcp";

    protected override ITransport CreateTransport() => new TcpTransport();

    protected override BreakablePath CreatePath(IPEndPoint target) => new TcpPath(target);

    private sealed class TcpPath(IPEndPoint target) : BreakablePath
    {
        private readonly TcpFaultProxy _proxy = new(target);

        public override IPEndPoint EndPoint => _proxy.EndPoint;

        public override void Cut() => _proxy.Cut();

        public override void Restore() => _proxy.Restore();

        public override ValueTask DisposeAsync() => _proxy.DisposeAsync();
    }
}
