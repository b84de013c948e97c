using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace RpcNet.Transports.Liveness;

/// <summary>Hands the tethers that arrive at a TCP listener to the QUIC connections that expect them. Thread-safe.</summary>
/// <param name="loopbackPort">The listener's port if it's only for this machine; 0 if it has the number of the QUIC port.</param>
internal sealed class TetherAcceptor(int loopbackPort)
{
    // Each one takes a file descriptor.
    private const int MaxTethers = 4096;

    private readonly ConcurrentDictionary<long, (PeerWatch Watch, CancellationToken Ended)> _expected = new();
    private readonly ClientLimit _attached = new(MaxTethers);

    public int LoopbackPort => loopbackPort;

    /// <summary>Whether the client of a new socket begins a tether. Consumes nothing.</summary>
    public static async Task<bool> IsTetherAsync(Socket socket, CancellationToken cancellationToken)
    {
        var first = new byte[1];
        return await socket.ReceiveAsync(first, SocketFlags.Peek, cancellationToken).ConfigureAwait(false) == 1 && first[0] == Tether.Greeting;
    }

    /// <summary>Returns the token with which a client can attach until its connection has <paramref name="ended"/>.</summary>
    public long Expect(PeerWatch watch, CancellationToken ended)
    {
        var token = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) | 1;
        _expected[token] = (watch, ended);
        ended.Register(() => _expected.TryRemove(token, out _));
        return token;
    }

    /// <summary>Reads the client's hello. Closes the socket if the token is unknown or there's no room.</summary>
    /// <param name="socket">A new socket. The caller disposes it if this method throws.</param>
    /// <param name="track">Gets the task that holds the socket.</param>
    /// <param name="limit">Ends the wait for the hello.</param>
    /// <param name="stop">Ends the tether.</param>
    public async Task AcceptAsync(Socket socket, Action<Task> track, CancellationToken limit, CancellationToken stop)
    {
        var hello = new byte[Tether.HelloBytes];
        using var stream = new NetworkStream(socket, ownsSocket: false);
        await stream.ReadExactlyAsync(hello, limit).ConfigureAwait(false);
        var client = ((IPEndPoint)socket.RemoteEndPoint!).Address;
        if (!_expected.TryGetValue(BinaryPrimitives.ReadInt64BigEndian(hello.AsSpan(1)), out var expected) || _attached.TryEnter(client) is not null)
        {
            socket.Dispose();
            return;
        }

        track(HoldAsync());
        await socket.SendAsync(new[] { Tether.Accepted }, limit).ConfigureAwait(false);

        async Task HoldAsync()
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(expected.Ended, stop);
            var isWithinMachine = IPAddress.IsLoopback(client) || client.Equals(((IPEndPoint)socket.LocalEndPoint!).Address);
            var how = await expected.Watch.Tether!.HoldAsync(socket, end.Token).ConfigureAwait(false);
            _attached.Leave(client);

            // A server can't dial to check a reset, so it believes one only where there's no middlebox.
            if (how == TetherEnd.Closed || (how == TetherEnd.Reset && isWithinMachine))
            {
                expected.Watch.OnProcessGone();
            }
        }
    }
}
