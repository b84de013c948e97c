using System.Net.Sockets;
using RpcNet.Threading;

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

    private readonly Signal _doubts = new();
    private Socket? _socket;
    private volatile bool _isDoubted;

    public bool IsAttached => Volatile.Read(ref _socket) is not null;

    /// <summary>Whether the peer's process has accepted the tether since the last <see cref="Doubt"/>.</summary>
    public bool IsConfirmed => IsAttached && !_isDoubted;

    /// <summary>Completes at the next <see cref="Doubt"/>.</summary>
    public Task Doubted => _doubts.Next;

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
            _isDoubted = false;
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

    /// <summary>Asks for a new socket, because a firewall may have dropped this one without a word.</summary>
    public void Doubt()
    {
        _isDoubted = true;
        _doubts.Raise();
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
