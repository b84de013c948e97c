using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>A relay that acts like a DNS name: open connections stay with their server when it moves.</summary>
internal sealed class MovingAddress : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Task> _relays = new();
    private readonly Task _accepting;
    private volatile int _connections;
    private volatile int _silentUpTo;

    public MovingAddress(IPEndPoint? target)
    {
        Target = target;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>Where new connections go. With null, they get no answer.</summary>
    public IPEndPoint? Target { get; set; }

    public int Connections => _connections;

    public void SilenceOpenConnections() => _silentUpTo = _connections;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        await Task.WhenAll(_relays).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            var client = await _listener.AcceptTcpClientAsync(_stop.Token);
            _relays.Enqueue(RelayAsync(client, Target, ++_connections));
        }
    }

    private async Task RelayAsync(TcpClient accepted, IPEndPoint? target, int number)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await Task.Delay(target is null ? Timeout.Infinite : 0, _stop.Token);
        await server.ConnectAsync(target!, _stop.Token);
        await Task.WhenAny(PumpAsync(client, server), PumpAsync(server, client));

        async Task PumpAsync(TcpClient from, TcpClient to)
        {
            var buffer = new byte[16 * 1024];
            int count;
            do
            {
                count = await from.GetStream().ReadAsync(buffer, _stop.Token);
                await Task.Delay(number <= _silentUpTo ? Timeout.Infinite : 0, _stop.Token);
                await to.GetStream().WriteAsync(buffer.AsMemory(0, count), _stop.Token);
            }
            while (count > 0);
        }
    }
}
