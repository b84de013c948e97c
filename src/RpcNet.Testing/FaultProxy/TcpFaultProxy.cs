using System.Net;
using System.Net.Sockets;

namespace RpcNet.Testing.FaultProxy;

/// <summary>A TCP relay on loopback between clients and one target. It can stop to relay, as if a cable were cut.</summary>
/// <remarks>
/// All members may be called concurrently. While the path is cut, neither side notices anything but silence: connections stay open, and
/// whatever is sent or closed arrives after <see cref="Restore"/>, as TCP would send it again.
/// </remarks>
public sealed class TcpFaultProxy : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly IPEndPoint _target;
    private readonly Socket _front;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _relays = [];
    private readonly Task _accepting;
    private TaskCompletionSource? _restored;
    private Task? _disposing;

    /// <summary>Binds a loopback port of the target's address family and starts to relay.</summary>
    /// <param name="target">Where clients' connections go.</param>
    /// <exception cref="SocketException">No port could be bound.</exception>
    public TcpFaultProxy(IPEndPoint target)
    {
        ArgumentNullException.ThrowIfNull(target);
        _target = target;
        _front = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _front.Bind(new IPEndPoint(target.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Loopback : IPAddress.Loopback, 0));
        _front.Listen();
        EndPoint = (IPEndPoint)_front.LocalEndPoint!;
        _accepting = AcceptAsync();
    }

    /// <summary>The address that clients connect to.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>Relays nothing from now on.</summary>
    public void Cut()
    {
        lock (_gate)
        {
            _restored ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Relays again, beginning with what was held back.</summary>
    public void Restore()
    {
        lock (_gate)
        {
            _restored?.SetResult();
            _restored = null;
        }
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            return new(_disposing ??= DisposeOnceAsync());
        }
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _relays.Add(RelayAsync(await _front.AcceptAsync(_stop.Token).ConfigureAwait(false)));
            }
        }
        catch (OperationCanceledException)
        {
            // The proxy is disposed.
        }
    }

    private async Task RelayAsync(Socket client)
    {
        using var server = new Socket(_target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using (client)
        {
            client.NoDelay = server.NoDelay = true;
            try
            {
                await WaitUntilPassableAsync().ConfigureAwait(false);
                await server.ConnectAsync(_target, _stop.Token).ConfigureAwait(false);
                await Task.WhenAll(PumpAsync(client, server), PumpAsync(server, client)).ConfigureAwait(false);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // One side is gone. Closing both sockets tells the other one.
            }
        }
    }

    private async Task PumpAsync(Socket from, Socket to)
    {
        var buffer = new byte[BufferBytes];
        int count;
        do
        {
            await WaitUntilPassableAsync().ConfigureAwait(false);
            count = await from.ReceiveAsync(buffer, _stop.Token).ConfigureAwait(false);
            await WaitUntilPassableAsync().ConfigureAwait(false);
            for (var sent = 0; sent < count;)
            {
                sent += await to.SendAsync(buffer.AsMemory(sent, count - sent), _stop.Token).ConfigureAwait(false);
            }
        }
        while (count > 0);

        to.Shutdown(SocketShutdown.Send);
    }

    private Task WaitUntilPassableAsync()
    {
        lock (_gate)
        {
            return _restored?.Task.WaitAsync(_stop.Token) ?? Task.CompletedTask;
        }
    }

    private async Task DisposeOnceAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        await Task.WhenAll(_relays).ConfigureAwait(false);
        _front.Dispose();
        _stop.Dispose();
    }
}
