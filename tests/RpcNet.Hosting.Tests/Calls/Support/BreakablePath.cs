using System.Net;
using RpcNet.Testing.FaultProxy;
using RpcNet.Testing.InMemory;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>A path from a client to a server. Cut, it drops everything, so that each side finds the other one silent.</summary>
internal abstract class BreakablePath : IAsyncDisposable
{
    /// <summary>Where the client connects to.</summary>
    public abstract IPEndPoint EndPoint { get; }

    public abstract void Cut();

    public abstract void Restore();

    public virtual ValueTask DisposeAsync() => default;
}

internal sealed class UdpPath(IPEndPoint target) : BreakablePath
{
    private readonly UdpFaultProxy _proxy = new(target);

    public override IPEndPoint EndPoint => _proxy.EndPoint;

    public override void Cut() => _proxy.SetFaults(new UdpFaults { Blackhole = true });

    public override void Restore() => _proxy.SetFaults(UdpFaults.None);

    public override ValueTask DisposeAsync() => _proxy.DisposeAsync();
}

internal sealed class TcpPath(IPEndPoint target) : BreakablePath
{
    private readonly TcpFaultProxy _proxy = new(target);

    public override IPEndPoint EndPoint => _proxy.EndPoint;

    public override void Cut() => _proxy.Cut();

    public override void Restore() => _proxy.Restore();

    public override ValueTask DisposeAsync() => _proxy.DisposeAsync();
}

internal sealed class InMemoryPath(InMemoryNetwork network, InMemoryTransport client, InMemoryTransport server, IPEndPoint target) : BreakablePath
{
    public override IPEndPoint EndPoint => target;

    public override void Cut() => network.Partition(client, server);

    public override void Restore() => network.Heal(client, server);
}
