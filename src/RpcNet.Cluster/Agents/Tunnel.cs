using System.Runtime.CompilerServices;
using RpcNet.Framing;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Cluster.Agents;

/// <summary>One end of a stream through a hub, which carries one connection between a caller and an agent.</summary>
/// <param name="stream">Disposed with this object.</param>
/// <param name="connection">The stream's connection.</param>
/// <param name="released">Called once, when the stream is disposed.</param>
internal sealed class Tunnel(ITransportStream stream, ITransportConnection connection, Action? released = null)
    : Carrier(new Adapter(stream, released), connection.LocalEndPoint, connection.RemoteEndPoint, s_path)
{
    private static readonly TransportPath s_path = new("relay");

    public override void AllowInlineReads()
    {
        stream.AllowInlineReads();
        stream.AllowInlineWrites();
    }

    public override ValueTask EndWritesAsync() => stream.WriteAsync(default, endStream: true);

    private sealed class Adapter(ITransportStream stream, Action? released) : CarrierStream
    {
        private bool _isDisposed;

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                return buffer.IsEmpty ? 0 : await stream.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            }
            catch (TransportException e)
            {
                throw Wrap(e);
            }
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                await stream.WriteAsync(buffer, endStream: false, cancellationToken).ConfigureAwait(false);
            }
            catch (TransportException e)
            {
                throw Wrap(e);
            }
        }

        protected override void Dispose(bool disposing)
        {
            var wasDisposed = Interlocked.Exchange(ref _isDisposed, true);
            if (!wasDisposed)
            {
                // A stream's disposal neither fails nor waits for the peer.
                _ = stream.DisposeAsync().AsTask();
                released?.Invoke();
            }

            base.Dispose(disposing);
        }

        /// <summary>The hub's error codes must not pass for those of the other end, which say whether a call has run.</summary>
        private static IOException Wrap(TransportException e)
        {
            if (e.ApplicationErrorCode == RpcErrorCode.Draining)
            {
                return new IOException("the member that relays it is stopping", e);
            }

            return new IOException(e.Error == TransportError.StreamAborted
                ? "the member that relays it has lost the other side, or is stopping"
                : $"the way through a member has failed ({AgentProtocol.Describe(e)})");
        }
    }
}
