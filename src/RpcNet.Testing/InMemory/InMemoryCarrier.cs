using System.Net;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

/// <summary>One end of a pair of pipes, which stands for a socket.</summary>
/// <remarks>Its path counts as QUIC, so that members use their connections as they do with default settings.</remarks>
internal sealed class InMemoryCarrier(InMemoryTransport owner, InMemoryPipe input, InMemoryPipe output, IPEndPoint local, IPEndPoint remote)
    : Carrier(new Pipes(input, output), local, remote, TransportPath.Quic)
{
    /// <summary>Whether either side sends keep-alives.</summary>
    public required bool HasKeepAlives { get; init; }

    public override Action<Action> Scheduler => owner.Network.Resume;

    public override bool HasUnreadData => input.HasUnreadData;

    /// <summary>A real keep-alive needs a thread, and a test can advance a fake clock by minutes until one is free.</summary>
    public override bool ReachesPeer => HasKeepAlives && input.IsClear && output.IsClear;

    /// <summary>If both directions are cut, the silence says it all.</summary>
    public override TcpProgress Progress => output.Link.IsPartitioned && !input.Link.IsPartitioned ? TcpProgress.CutOff : default;

    /// <summary>What was written still arrives, so the engine needn't wait for the peer. The clock may never advance.</summary>
    public override ValueTask EndWritesAsync()
    {
        Dispose();
        return default;
    }

    /// <summary>Closes the pipes as the machine does when the process has ended.</summary>
    /// <param name="failure">What this end's reads fail with. Without one, they never complete.</param>
    public void Close(IOException? failure)
    {
        output.CloseWriting(isReset: false);
        input.CloseReading(failure);
    }

    /// <summary>Resets both ends, as a firewall does.</summary>
    public void Break()
    {
        output.CloseReading(new IOException("The connection was reset."));
        input.CloseReading(new IOException("The connection was reset."));
    }

    public override void Reset()
    {
        output.CloseWriting(isReset: true);
        Dispose();
    }

    public override void Dispose()
    {
        Close(new IOException("The connection was closed."));
        owner.Remove(this);
        base.Dispose();
    }

    private sealed class Pipes(InMemoryPipe input, InMemoryPipe output) : CarrierStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            output.Write(buffer.Span);
            return default;
        }
    }
}
