using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.CallBenchmarks.Paths;

/// <summary>Somebody else's download over the path, by TCP with CUBIC, which most systems use.</summary>
internal sealed class TcpFlow : IAsyncDisposable
{
    private const int CongestionOption = 13; // TCP_CONGESTION

    private readonly CancellationTokenSource _stop = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Task _running;
    private long _received;

    public TcpFlow(int path = 0) => _running = RunAsync(path);

    public double MegabytesPerSecond => Interlocked.Read(ref _received) / Stopwatch.GetElapsedTime(_started).TotalSeconds / 1e6;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _running;
        }
        catch (OperationCanceledException)
        {
            // That is how it ends.
        }

        _stop.Dispose();
    }

    private async Task RunAsync(int path)
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.SetRawSocketOption((int)SocketOptionLevel.Tcp, CongestionOption, "cubic"u8);
        listener.Bind(new IPEndPoint(SimulatedPath.Server(path), 0));
        listener.Listen();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(SimulatedPath.ServerFromClient(path), ((IPEndPoint)listener.LocalEndPoint!).Port, _stop.Token);
        using var server = await listener.AcceptAsync(_stop.Token);
        server.LingerState = new LingerOption(true, 0);
        await Task.WhenAll(SendAsync(server), ReceiveAsync(client));
    }

    private async Task SendAsync(Socket socket)
    {
        var data = new byte[64 << 10];
        while (true)
        {
            await socket.SendAsync(data, _stop.Token);
        }
    }

    private async Task ReceiveAsync(Socket socket)
    {
        var buffer = new byte[64 << 10];
        while (true)
        {
            Interlocked.Add(ref _received, await socket.ReceiveAsync(buffer, _stop.Token));
        }
    }
}
