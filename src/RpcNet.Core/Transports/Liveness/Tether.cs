using System.Net.Sockets;

namespace RpcNet.Transports.Liveness;

/// <summary>How a <see cref="Tether"/>'s socket has ended.</summary>
internal enum TetherEnd
{
    /// <summary>This side has ended or replaced it, or the network has failed. That says nothing about the peer.</summary>
    Here,

    /// <summary>It was closed in order, as Linux and macOS do for a process that has ended.</summary>
    Closed,

    /// <summary>It was reset, as Windows does for a process that has ended, and as middleboxes do.</summary>
    Reset,
}

/// <summary>
/// A plain TCP connection beside a QUIC connection. QUIC runs in the process, so a dead peer only falls silent. TCP runs
/// in the kernel, which closes the tether when the process ends.
/// </summary>
internal sealed class Tether
{
    /// <summary>The client's first byte. No TLS record begins with it.</summary>
    public const byte Greeting = (byte)'R';

    /// <summary>The greeting, the server's token and 8 bytes that the server ignores.</summary>
    public const int HelloBytes = 1 + sizeof(long) + sizeof(long);

    public const byte Accepted = (byte)'D';

    private const byte SignOfLife = (byte)'!';

    private Socket? _socket;

    public bool IsAttached => Volatile.Read(ref _socket) is not null;

    /// <summary>Whether the peer's machine has acknowledged all that was sent. Only Linux tells, so it's false elsewhere.</summary>
    public bool IsAcknowledged =>
        Volatile.Read(ref _socket) is { } socket
        && TcpProgress.Of(socket) is { AcknowledgedBytes: > 0, IsWaiting: false, IsRetrying: false };

    /// <summary>Returns where the client can attach, at a server. Null if it can't.</summary>
    public Func<TetherAcceptor?>? GetAcceptor { get; set; }

    /// <summary>Uses the socket until it's closed, replaced or cancelled, and then disposes it.</summary>
    public async Task<TetherEnd> HoldAsync(Socket socket, CancellationToken cancellationToken)
    {
        try
        {
            socket.Blocking = false;
            socket.NoDelay = true;
            Interlocked.Exchange(ref _socket, socket)?.Dispose();
            var buffer = new byte[64];
            while (await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false) > 0)
            {
                // A peer that sends without end doesn't get to keep a thread.
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            return Volatile.Read(ref _socket) == socket ? TetherEnd.Closed : TetherEnd.Here;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            return TetherEnd.Reset;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            return TetherEnd.Here;
        }
        finally
        {
            Interlocked.CompareExchange(ref _socket, null, socket);
            socket.Dispose();
        }
    }

    /// <summary>Sends a byte. It neither blocks nor throws: the reader reports errors.</summary>
    public void KeepAlive()
    {
        try
        {
            Volatile.Read(ref _socket)?.Send([SignOfLife], SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            // The tether was closed just now.
        }
    }
}
