using System.Net;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Calls;

public abstract class InMemoryCalls(TargetKind target) : CallSuite(target)
{
    private readonly InMemoryNetwork _network = new();
    private int _transports;

    protected override string Engine => "InMemory";

    protected override string? UnsupportedReason => null;

    protected override IPAddress Address => ((InMemoryTransport)ServerTransport).Address;

    protected override ITransport CreateTransport() => _network.CreateTransport($"host-{_transports++}");

    private protected override BreakablePath CreatePath(IPEndPoint target) =>
        new InMemoryPath(_network, (InMemoryTransport)ClientTransport, (InMemoryTransport)ServerTransport, target);
}

public abstract class Ngtcp2Calls(TargetKind target) : CallSuite(target)
{
    protected override string Engine => "Ngtcp2";

    protected override string? UnsupportedReason => Ngtcp2Transport.UnsupportedReason;

    protected override ITransport CreateTransport() => new Ngtcp2Transport();
}

/// <summary>A side that believes that its packets are lost, and so gives small messages streams of their own.</summary>
public abstract class LossyCalls(bool isServerLossy) : Ngtcp2Calls(TargetKind.Address)
{
    private int _transports;

    /// <summary>In CI, each case meets one of the two sides.</summary>
    internal override Tier ChooseTier(int turn) => int.IsEvenInteger(turn) == isServerLossy ? Tier.CI : Tier.Nightly;

    protected override ITransport CreateTransport()
    {
        var isServer = _transports++ == 0;
        return isServer == isServerLossy ? new LossyTransport(base.CreateTransport()) : base.CreateTransport();
    }
}

public abstract class TcpCalls(TargetKind target) : CallSuite(target)
{
    protected override string Engine => "Tcp";

    protected override string? UnsupportedReason => null;

    protected override ITransport CreateTransport() => new TcpTransport { AllowTls12 = Needs.Tls12 };

    private protected override BreakablePath CreatePath(IPEndPoint target) => new TcpPath(target);
}

public abstract class SystemNetQuicCalls(TargetKind target) : CallSuite(target)
{
    protected override string Engine => "SystemNetQuic";

    protected override string? UnsupportedReason => SystemNetQuicTransport.UnsupportedReason;

    protected override ITransport CreateTransport() => new SystemNetQuicTransport();
}
