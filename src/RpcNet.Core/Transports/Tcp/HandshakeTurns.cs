using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Lets a listener's handshakes do their key exchange in turn, one for each processor. If a crowd of them filled the thread
/// pool's queue, none would finish before the last had begun, and calls would wait behind them all. Thread-safe.
/// </summary>
/// <remarks>A turn ends when its handshake first waits for the client, so a slow client can't hold it.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class HandshakeTurns(TimeProvider time)
{
    /// <summary>The application's code in a handshake may block.</summary>
    private static readonly TimeSpan s_longestTurn = TimeSpan.FromMilliseconds(250);

    private readonly SemaphoreSlim _free = new(Environment.ProcessorCount);

    /// <summary>Waits for a turn, and begins a handshake in it.</summary>
    /// <returns>The handshake.</returns>
    /// <exception cref="SocketException">The client has given up meanwhile, for example because QUIC was faster.</exception>
    public async Task<Task<TcpConnection>> BeginAsync(Socket client, Func<Task<TcpConnection>> handshake, CancellationToken stop)
    {
        await _free.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (client.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is not 0)
            {
                throw new SocketException((int)SocketError.ConnectionReset);
            }

            // It goes to the end of the pool's queue, behind the work that has come in the meantime.
            const TaskCreationOptions Options = TaskCreationOptions.PreferFairness | TaskCreationOptions.DenyChildAttach;
            var begun = Task.Factory.StartNew(handshake, CancellationToken.None, Options, TaskScheduler.Default);
            await ((Task)begun).WaitAsync(s_longestTurn, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return begun.Unwrap();
        }
        finally
        {
            _free.Release();
        }
    }
}
