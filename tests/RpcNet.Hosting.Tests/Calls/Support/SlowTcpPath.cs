using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>Relays one TCP connection, and delays its data in both directions.</summary>
internal sealed class SlowTcpPath : IAsyncDisposable
{
    private readonly TcpListener _front = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _relaying;
    private TimeSpan _eachWay;

    public SlowTcpPath(IPEndPoint target, TimeSpan eachWay)
    {
        _eachWay = eachWay;
        _front.Start();
        _relaying = RelayAsync(target);
    }

    public IPEndPoint EndPoint => (IPEndPoint)_front.LocalEndpoint;

    public void EndDelay() => _eachWay = TimeSpan.Zero;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _relaying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _front.Dispose();
        _stop.Dispose();
    }

    private async Task RelayAsync(IPEndPoint target)
    {
        using var client = await _front.AcceptSocketAsync(_stop.Token);
        using var server = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = server.NoDelay = true;
        await server.ConnectAsync(target, _stop.Token);
        await Task.WhenAll(PumpAsync(client, server), PumpAsync(server, client));
    }

    private Task PumpAsync(Socket from, Socket to)
    {
        var underWay = Channel.CreateUnbounded<(long SentAt, byte[] Data)>();
        return Task.WhenAll(ReceiveAsync(), DeliverAsync());

        async Task ReceiveAsync()
        {
            var buffer = new byte[16 * 1024];
            while (await from.ReceiveAsync(buffer, _stop.Token) is > 0 and var count)
            {
                await underWay.Writer.WriteAsync((Stopwatch.GetTimestamp(), buffer[..count]), _stop.Token);
            }

            underWay.Writer.Complete();
        }

        async Task DeliverAsync()
        {
            await foreach (var (sentAt, data) in underWay.Reader.ReadAllAsync(_stop.Token))
            {
                while (_eachWay - Stopwatch.GetElapsedTime(sentAt) is { Ticks: > 0 } left)
                {
                    await Task.Delay(left + TimeSpan.FromMilliseconds(1), _stop.Token);
                }

                await to.SendAsync(data, _stop.Token);
            }

            to.Shutdown(SocketShutdown.Send);
        }
    }
}
