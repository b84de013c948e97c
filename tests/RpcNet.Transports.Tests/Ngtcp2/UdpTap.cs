using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>
/// A UDP relay on loopback between clients and a server. It records the clients' datagrams and can drop them, and can hold the server's
/// datagrams back.
/// </summary>
internal sealed class UdpTap : IAsyncDisposable
{
    private readonly IPEndPoint _server;
    private readonly Socket _front = Bind();
    private readonly Dictionary<SocketAddress, Socket> _clients = [];
    private readonly List<Task> _pumps = [];
    private readonly List<byte[]> _recorded = [];
    private readonly List<(byte[] Datagram, SocketAddress To)> _held = [];
    private readonly Lock _gate = new();
    private bool _holdsAnswers;
    private bool _dropsRequests;
    private volatile bool _disposed;

    public UdpTap(IPEndPoint server)
    {
        _server = server;
        EndPoint = (IPEndPoint)_front.LocalEndPoint!;
        _pumps.Add(PumpClientsAsync());
    }

    /// <summary>Where clients send to.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>The datagrams of clients since <see cref="Forget"/>, including the dropped ones.</summary>
    public byte[][] Recorded
    {
        get
        {
            lock (_gate)
            {
                return [.. _recorded];
            }
        }
    }

    public void Forget()
    {
        lock (_gate)
        {
            _recorded.Clear();
        }
    }

    /// <summary>Holds the server's datagrams back until <see cref="ReleaseAnswers"/>.</summary>
    public void HoldAnswers()
    {
        lock (_gate)
        {
            _holdsAnswers = true;
        }
    }

    /// <summary>Passes the server's datagrams on again, the ones held back first.</summary>
    public void ReleaseAnswers()
    {
        lock (_gate)
        {
            _holdsAnswers = false;
            foreach (var (datagram, to) in _held)
            {
                _front.SendTo(datagram, SocketFlags.None, to);
            }

            _held.Clear();
        }
    }

    public void DropRequests(bool drop = true)
    {
        lock (_gate)
        {
            _dropsRequests = drop;
        }
    }

    /// <summary>From now on, the packets that a client sends in one system call are recorded as one datagram, which no server could read.</summary>
    public void DropRequestsAndRecordBatches()
    {
        DropRequests();
        Forget();
        _front.SetRawSocketOption(LibC.SolUdp, LibC.UdpGro, BitConverter.GetBytes(1));
    }

    /// <summary>
    /// Sends datagrams to a server from a new address, and waits for an answer: the server has read the first datagram then.
    /// </summary>
    public static async Task ReplayAsync(IEnumerable<byte[]> datagrams, IPEndPoint server, CancellationToken cancellationToken)
    {
        using var socket = Bind();
        var answer = socket.ReceiveFromAsync(new byte[65536], server, cancellationToken).AsTask();
        do
        {
            // Repeated while the server still treats the datagrams as late packets of the recorded connection.
            foreach (var datagram in datagrams)
            {
                await socket.SendToAsync(datagram, server, cancellationToken);
            }
        }
        while (await Task.WhenAny(answer, Task.Delay(200, cancellationToken)) != answer);

        await answer;
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _disposed = true;
            _front.Dispose();
            foreach (var client in _clients.Values)
            {
                client.Dispose();
            }
        }

        await Task.WhenAll(_pumps);
    }

    private static Socket Bind()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    // The server may be restarted: then the next one receives the datagram.
    private static void Send(Socket client, ReadOnlySpan<byte> datagram)
    {
        try
        {
            client.Send(datagram);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            // The error belongs to an earlier datagram, and this one was not sent.
            client.Send(datagram);
        }
    }

    private async Task PumpClientsAsync()
    {
        var buffer = new byte[65536];
        var from = new SocketAddress(AddressFamily.InterNetwork);
        try
        {
            while (true)
            {
                var length = await _front.ReceiveFromAsync(buffer, SocketFlags.None, from);
                lock (_gate)
                {
                    _recorded.Add(buffer[..length]);
                    if (!_clients.TryGetValue(from, out var client))
                    {
                        var key = new SocketAddress(AddressFamily.InterNetwork);
                        from.Buffer.CopyTo(key.Buffer);
                        client = Bind();
                        client.Connect(_server);
                        _clients.Add(key, client);
                        _pumps.Add(PumpServerAsync(client, key));
                    }

                    if (!_dropsRequests)
                    {
                        Send(client, buffer.AsSpan(0, length));
                    }
                }
            }
        }
        catch (Exception e) when (_disposed && (e is SocketException or ObjectDisposedException))
        {
        }
    }

    private async Task PumpServerAsync(Socket client, SocketAddress to)
    {
        var buffer = new byte[65536];
        try
        {
            while (true)
            {
                int length;
                try
                {
                    length = await client.ReceiveAsync(buffer);
                }
                catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
                {
                    continue;
                }

                lock (_gate)
                {
                    if (_holdsAnswers)
                    {
                        _held.Add((buffer[..length], to));
                    }
                    else
                    {
                        _front.SendTo(buffer.AsSpan(0, length), SocketFlags.None, to);
                    }
                }
            }
        }
        catch (Exception e) when (_disposed && (e is SocketException or ObjectDisposedException))
        {
        }
    }
}
