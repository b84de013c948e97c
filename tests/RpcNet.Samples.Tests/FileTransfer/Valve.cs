using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.Samples.Tests.FileTransfer;

/// <summary>Relays TCP connections to a port, and can hold up a transfer in its middle.</summary>
internal sealed class Valve : IDisposable
{
    private const int HeldAfterBytes = 10_000_000;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<TcpClient> _sockets = new();
    private volatile Hold? _hold;

    public Valve(int target)
    {
        _listener.Start();
        _ = AcceptAsync(target);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Waits until a connection has carried 10 MB in one direction, and holds it up while an action runs.</summary>
    public async Task HoldAsync(Func<Task> start, Func<Task> meanwhile)
    {
        var hold = _hold = new Hold();
        await start();
        await hold.Reached.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await meanwhile();
        _hold = null;
        hold.Released.SetResult();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _sockets.ToList().ForEach(static socket => socket.Dispose());
    }

    private async Task AcceptAsync(int target)
    {
        while (true)
        {
            var near = await _listener.AcceptTcpClientAsync();
            var far = new TcpClient { ReceiveBufferSize = 1 << 16 };
            _sockets.Enqueue(near);
            _sockets.Enqueue(far);
            await far.ConnectAsync(IPAddress.Loopback, target);
            _ = Task.WhenAll(CopyAsync(near.Client, far.Client), CopyAsync(far.Client, near.Client));
        }
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        var buffer = new byte[1 << 16];
        long total = 0;
        try
        {
            while (await from.ReceiveAsync(buffer) is > 0 and var count)
            {
                total += count;
                if (total > HeldAfterBytes && _hold is { } hold)
                {
                    hold.Reached.TrySetResult();
                    await hold.Released.Task;
                }

                await to.SendAsync(buffer.AsMemory(0, count));
            }
        }
        finally
        {
            to.Shutdown(SocketShutdown.Send);
        }
    }

    private sealed class Hold
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
