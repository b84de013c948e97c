using System.Net.Sockets;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// A plain TCP connection beside a QUIC connection. QUIC runs in the process, so a paused peer and a dead one look the same. TCP runs in the
/// kernel, which acknowledges for a paused process and closes for a killed one. A tether carries nothing but questions and answers of one byte.
/// </summary>
internal sealed class Tether : IPeerProbe
{
    /// <summary>The client's first byte. No TLS record begins with it.</summary>
    public const byte Greeting = (byte)'R';

    /// <summary>The greeting, the server's token and the client's <see cref="TcpRoute"/>.</summary>
    public const int HelloBytes = 1 + sizeof(long) + sizeof(long);

    public const byte AcceptedDirect = (byte)'D';
    public const byte AcceptedProxied = (byte)'P';

    private const byte Question = (byte)'?';
    private const byte Answer = (byte)'!';

    private Socket? _socket;
    private volatile bool _isAnswered;

    public bool IsAttached => Volatile.Read(ref _socket) is not null;

    public bool IsProxied { get; private set; }

    /// <summary>Returns where the client can attach, at a server. Null if it can't.</summary>
    public Func<TetherAcceptor?>? GetAcceptor { get; set; }

    /// <summary>Tells the engine that the peer can be asked from now on.</summary>
    public Action? Attached { get; set; }

    /// <summary>Uses the socket until it's closed, replaced or cancelled, and then disposes it.</summary>
    public async Task HoldAsync(Socket socket, bool isProxied, CancellationToken cancellationToken)
    {
        try
        {
            socket.Blocking = false;
            socket.NoDelay = true;
            IsProxied = isProxied;
            Interlocked.Exchange(ref _socket, socket)?.Dispose();
            Attached?.Invoke();
            var buffer = new byte[64];
            while (await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false) is var read and > 0)
            {
                _isAnswered = true;
                if (buffer.AsSpan(0, read).Contains(Question))
                {
                    Send(Answer);
                }

                // A peer that sends without end doesn't get to keep a thread.
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // Without a tether, the connection has its idle timeout.
        }
        finally
        {
            Interlocked.CompareExchange(ref _socket, null, socket);
            socket.Dispose();
        }
    }

    public void KeepAlive() => Send(Answer);

    public void Ask()
    {
        _isAnswered = false;
        Send(Question);
    }

    public ProbeResult GetResult(TimeSpan sinceAsked)
    {
        var result = Volatile.Read(ref _socket) is { } socket ? TcpAcknowledgements.GetResult(socket, sinceAsked) : ProbeResult.Gone;
        return result != ProbeResult.Gone && _isAnswered ? ProbeResult.Answered : result;
    }

    // Errors show in the socket's state.
    private void Send(byte message)
    {
        try
        {
            Volatile.Read(ref _socket)?.Send([message], SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            // The tether was closed just now.
        }
    }
}
