using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Liveness;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>Relays TCP connections, and can reset them on both sides.</summary>
internal sealed class Middlebox(IPEndPoint target) : IAsyncDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly ConcurrentQueue<Socket> _sockets = new();
    private Task _accepting = Task.CompletedTask;
    private int _arrived;

    /// <summary>Whether new connections get no answer.</summary>
    public bool IsDown { get; set; }

    /// <summary>Whether new connections are reset.</summary>
    public bool Refuses { get; set; }

    public bool CarriesOnlyTethers { get; set; }

    /// <summary>The tethers that clients have begun.</summary>
    public int Arrived => Volatile.Read(ref _arrived);

    /// <returns>False if the port is in use.</returns>
    public bool TryListen(IPEndPoint address)
    {
        if (Record.Exception(() => _listener.Bind(address)) is not null)
        {
            return false;
        }

        _listener.Listen();
        _accepting = AcceptAsync();
        return true;
    }

    public void ResetAll()
    {
        for (var left = _sockets.Count; left > 0 && _sockets.TryDequeue(out var socket); left--)
        {
            socket.Close(timeout: 0);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ResetAll();
    }

    private static async Task CopyAsync(Socket from, Socket to)
    {
        var buffer = new byte[16_384];
        while (await from.ReceiveAsync(buffer) is var read and > 0)
        {
            await to.SendAsync(buffer.AsMemory(0, read));
        }

        to.Shutdown(SocketShutdown.Send);
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            var client = await _listener.AcceptAsync();
            _sockets.Enqueue(client);
            _ = RelayAsync(client).ContinueWith(static task => task.Exception, TaskScheduler.Default);
        }
    }

    private async Task RelayAsync(Socket client)
    {
        var isTether = await TetherAcceptor.IsTetherAsync(client, CancellationToken.None);
        Interlocked.Add(ref _arrived, isTether ? 1 : 0);
        if (Refuses)
        {
            client.Close(timeout: 0);
        }
        else if (!IsDown && (isTether || !CarriesOnlyTethers))
        {
            var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Enqueue(server);
            await server.ConnectAsync(target);
            await Task.WhenAll(CopyAsync(client, server), CopyAsync(server, client));
        }
    }
}
