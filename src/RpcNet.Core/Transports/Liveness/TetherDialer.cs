using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Liveness;

/// <summary>Attaches a client's tether, keeps it open, and replaces it if it's lost.</summary>
internal sealed class TetherDialer(Tether tether, IPEndPoint server, long token, TimeProvider time)
{
    private const int MaxFailuresInARow = 3;

    /// <summary>Between keep-alives, which stop proxies and address translators from forgetting the tether, and between attempts.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(20);

    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the first attempt has succeeded or failed.</summary>
    public Task FirstAttempt => _tried.Task;

    public async Task RunAsync(CancellationToken ended)
    {
        for (var failures = 0; failures < MaxFailuresInARow && !ended.IsCancellationRequested;)
        {
            failures = await TryHoldAsync(ended).ConfigureAwait(false) ? 0 : failures + 1;
            _tried.TrySetResult();
            await Task.Delay(s_interval, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> TryHoldAsync(CancellationToken ended)
    {
        try
        {
            using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            var reply = await GreetAsync(socket, ended).ConfigureAwait(false);
            if (reply is not (Tether.AcceptedDirect or Tether.AcceptedProxied))
            {
                return false;
            }

            var holding = tether.HoldAsync(socket, reply == Tether.AcceptedProxied, ended);

            // All tethers of a process send at the same moments, so that an idle process wakes up once for them.
            var untilNext = s_interval - TimeSpan.FromTicks(time.GetElapsedTime(0).Ticks % s_interval.Ticks);
            using var keepAlive = time.CreateTimer(static held => ((Tether)held!).KeepAlive(), tether, untilNext, s_interval);
            _tried.TrySetResult();
            await holding.ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The network doesn't let TCP through, or the connection has ended.
            return false;
        }
    }

    private async Task<byte?> GreetAsync(Socket socket, CancellationToken ended)
    {
        using var timeout = new CancellationTokenSource(s_interval, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ended, timeout.Token);
        await socket.ConnectAsync(server, limit.Token).ConfigureAwait(false);
        var bytes = new byte[Tether.HelloBytes];
        bytes[0] = Tether.Greeting;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), token);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1 + sizeof(long)), TcpRoute.Of(socket, isServer: false).Value);
        await socket.SendAsync(bytes, limit.Token).ConfigureAwait(false);
        return await socket.ReceiveAsync(bytes.AsMemory(0, 1), limit.Token).ConfigureAwait(false) == 1 ? bytes[0] : null;
    }
}
