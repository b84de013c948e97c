using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports;

/// <summary>A WebSocket's binary messages as one stream. Unlike .NET's WebSocketStream, it fails and ends as a carrier must.</summary>
/// <param name="abort">Ends reads and writes that disposing the WebSocket leaves pending, as on a server.</param>
internal sealed class WebSocketBytes(WebSocket socket, Action? abort) : CarrierStream
{
    private readonly Lock _gate = new();
    private Action? _abort = abort;
    private int _pending;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _pending);
        try
        {
            while (socket.CloseStatus is null)
            {
                var received = await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false);
                if (received.MessageType == WebSocketMessageType.Text)
                {
                    throw new IOException("The WebSocket's peer sent text instead of binary data.");
                }

                // An empty message isn't the end of the stream.
                if (received.Count > 0 || buffer.IsEmpty)
                {
                    return received.Count;
                }
            }

            return 0;
        }
        catch (Exception e) when (e is not IOException)
        {
            throw Lost(e);
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        SendAsync(buffer, isEnd: false, cancellationToken);

    public ValueTask EndWritesAsync() => SendAsync(default, isEnd: true, CancellationToken.None);

    protected override void Dispose(bool disposing)
    {
        // Once any disposal has returned, the web server may reuse the request that the action aborts.
        lock (_gate)
        {
            socket.Dispose();

            // Aborting drops what the web server hasn't sent yet, such as a TLS alert.
            if (Volatile.Read(ref _pending) > 0)
            {
                _abort?.Invoke();
            }

            _abort = null;
        }

        base.Dispose(disposing);
    }

    private static IOException Lost(Exception e) => new($"The WebSocket was lost: {e.Message}", e);

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool isEnd, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _pending);
        try
        {
            var sending = isEnd
                ? new ValueTask(socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken))
                : socket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, cancellationToken);
            await sending.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            throw Lost(e);
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }
}
