using System.Net;
using System.Threading.Channels;

namespace RpcNet.Transports.Tcp;

/// <summary>One end of a connection within this process.</summary>
internal sealed class PipeCarrier(Channel<byte[]> input, Channel<byte[]> output, IPEndPoint address)
    : Carrier(new Pipe(input, output), address, address, new TransportPath("pipe"))
{
    /// <summary>The engine's flow control bounds the queues.</summary>
    public static (Carrier Client, Carrier Server) CreatePair(IPEndPoint address)
    {
        var requests = Channel.CreateUnbounded<byte[]>();
        var responses = Channel.CreateUnbounded<byte[]>();
        return (new PipeCarrier(responses, requests, address), new PipeCarrier(requests, responses, address));
    }

    public override ValueTask EndWritesAsync()
    {
        output.Writer.TryComplete();
        return default;
    }

    private sealed class Pipe(Channel<byte[]> input, Channel<byte[]> output) : CarrierStream
    {
        private ReadOnlyMemory<byte> _unread;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (_unread.IsEmpty && await input.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
            {
                input.Reader.TryRead(out var chunk);
                _unread = chunk;
            }

            var count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.Writer.TryWrite(buffer.ToArray()) ? default : ValueTask.FromException(new IOException("The pipe is closed."));

        protected override void Dispose(bool disposing)
        {
            input.Writer.TryComplete();
            output.Writer.TryComplete();
            base.Dispose(disposing);
        }
    }
}
