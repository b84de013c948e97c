using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Attaches a client's tether and keeps it open. If the other end closes it, or if it's doubted, the dialer connects
/// again at once. A server's machine that refuses this says that the process has ended.
/// </summary>
internal sealed class TetherDialer(PeerWatch watch, IPEndPoint server, long token, TimeProvider time)
{
    private const int MaxFailuresInARow = 3;

    /// <summary>Between keep-alives, which stop proxies and address translators from forgetting the tether, and between attempts.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(20);

    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private enum Outcome
    {
        /// <summary>The tether was attached, and the other end has closed or reset it.</summary>
        Closed,

        /// <summary>The tether was attached, and has ended for another reason.</summary>
        Ended,

        /// <summary>The tether stays attached until another one replaces it.</summary>
        Doubted,

        /// <summary>Nobody listens, or the listener doesn't know the token.</summary>
        Refused,
        Unanswered,
    }

    /// <summary>Completes when the first attempt has succeeded or failed.</summary>
    public Task FirstAttempt => _tried.Task;

    public async Task RunAsync(CancellationToken ended)
    {
        var failures = 0;
        var redials = 0;
        while (failures < MaxFailuresInARow && !ended.IsCancellationRequested)
        {
            var startedAt = time.GetTimestamp();
            var outcome = await TryHoldAsync(ended).ConfigureAwait(false);
            _tried.TrySetResult();
            if (outcome == Outcome.Refused && redials > 0)
            {
                watch.OnProcessGone();
            }

            if (time.GetElapsedTime(startedAt) >= s_interval)
            {
                redials = 0;
            }

            if (outcome == Outcome.Doubted)
            {
                redials = 1;
                continue;
            }

            // A middlebox that closes each new tether must not cause a busy loop.
            if (outcome == Outcome.Closed && redials < MaxFailuresInARow)
            {
                watch.OnHint();
                redials++;
                continue;
            }

            redials = 0;
            failures = outcome is Outcome.Closed or Outcome.Ended ? 0 : failures + 1;
            await Task.Delay(s_interval, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<Outcome> TryHoldAsync(CancellationToken ended)
    {
        Socket? socket = null;
        try
        {
            socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (!await GreetAsync(socket, ended).ConfigureAwait(false))
            {
                return Outcome.Refused;
            }

            var doubted = watch.Tether!.Doubted;
            var holding = watch.Tether.HoldAsync(socket, ended);
            socket = null;

            // All tethers of a process send at the same moments, so that an idle process wakes up once for them.
            var untilNext = s_interval - TimeSpan.FromTicks(time.GetElapsedTime(0).Ticks % s_interval.Ticks);
            using var keepAlive = time.CreateTimer(_ => KeepAlive(), null, untilNext, s_interval);
            _tried.TrySetResult();
            if (await Task.WhenAny(holding, doubted).ConfigureAwait(false) == doubted)
            {
                return Outcome.Doubted;
            }

            return await holding.ConfigureAwait(false) == TetherEnd.Here ? Outcome.Ended : Outcome.Closed;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset)
        {
            return Outcome.Refused;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The network doesn't let TCP through, or the connection has ended.
            return Outcome.Unanswered;
        }
        finally
        {
            socket?.Dispose();
        }
    }

    // A middlebox can answer with a reset, and a silent server couldn't disprove that.
    private void KeepAlive()
    {
        if (watch.Status.State == PeerState.Alive)
        {
            watch.Tether!.KeepAlive();
        }
    }

    /// <returns>Whether the server has accepted the tether.</returns>
    private async Task<bool> GreetAsync(Socket socket, CancellationToken ended)
    {
        using var timeout = new CancellationTokenSource(s_interval, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ended, timeout.Token);
        await socket.ConnectAsync(server, limit.Token).ConfigureAwait(false);
        var bytes = new byte[Tether.HelloBytes];
        bytes[0] = Tether.Greeting;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), token);
        await socket.SendAsync(bytes, limit.Token).ConfigureAwait(false);
        var read = await socket.ReceiveAsync(bytes.AsMemory(0, 1), limit.Token).ConfigureAwait(false);
        return read == 1 && bytes[0] == Tether.Accepted;
    }
}
