using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Lets a listener's handshakes do their key exchange in turn, one for each processor. If a crowd of them shared the
/// processors, none would finish before the last had begun, and QUIC and calls would wait behind them all. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class HandshakeTurns(TimeProvider time)
{
    private readonly SemaphoreSlim _free = new(Environment.ProcessorCount);

    /// <summary>Waits for a turn. The caller ends it when the handshake first waits, so that a slow client can't hold it.</summary>
    /// <exception cref="SocketException">The client has given up meanwhile, for example because QUIC was faster.</exception>
    public async Task<Turn> WaitAsync(Socket client, CancellationToken stop)
    {
        var turn = new Turn(_free, time);
        await _free.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            // The work that has come in the meantime goes first.
            await Task.Yield();
            var hasLeft = client.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is not 0;
            return hasLeft ? throw new SocketException((int)SocketError.ConnectionReset) : turn;
        }
        catch
        {
            turn.End();
            throw;
        }
    }

    internal sealed class Turn(SemaphoreSlim free, TimeProvider time)
    {
        private static readonly TimeSpan s_blocked = TimeSpan.FromMilliseconds(10);

        private bool _hasEnded;

        /// <summary>Ends the turn unless the result is disposed soon. It's for the application's code, which may block.</summary>
        public ITimer EndIfBlocked() => time.CreateTimer(_ => End(), state: null, s_blocked, Timeout.InfiniteTimeSpan);

        /// <summary>It may be called again.</summary>
        public void End()
        {
            if (!Interlocked.Exchange(ref _hasEnded, true))
            {
                free.Release();
            }
        }
    }
}
