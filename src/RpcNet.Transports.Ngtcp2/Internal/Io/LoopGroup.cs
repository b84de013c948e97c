using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// The I/O threads of a listener, or of a transport's outgoing connections. Its owner starts threads one at a time, and
/// not after <see cref="Stop"/>.
/// </summary>
/// <param name="name">What the threads serve, for their names.</param>
/// <param name="options">The engine's options.</param>
/// <param name="logger">The logger of the engine.</param>
/// <param name="time">The clock.</param>
internal sealed class LoopGroup(string name, Ngtcp2TransportOptions options, ILogger logger, TimeProvider time)
{
    private readonly List<EndpointLoop> _loops = new(options.ThreadCount);
    private volatile bool _isStopped;

    public LoopClock Clock { get; } = new(time);

    public IReadOnlyList<EndpointLoop> All => _loops;

    /// <summary>Starts another thread.</summary>
    /// <param name="listeningSocket">The thread's socket, if the group is a listener's.</param>
    public EndpointLoop StartLoop(UdpSocket? listeningSocket = null)
    {
        // The number comes first, because the kernel keeps only 15 characters.
        var index = _loops.Count;
        var threadName = index == 0 ? $"ngtcp2 {name}" : $"ngtcp2 #{index + 1} {name}";
        var chunks = new ChunkPool(sharers: index == 0 ? 1 : options.ThreadCount);
        var loop = new EndpointLoop(threadName, options, logger, Clock, () => _isStopped) { Chunks = chunks, Index = index };
        try
        {
            loop.Start(listeningSocket);
        }
        catch
        {
            loop.Discard();
            throw;
        }

        _loops.Add(loop);
        return loop;
    }

    /// <summary>Ends the threads, which must have no connections left. It needs no memory.</summary>
    public void Stop()
    {
        _isStopped = true;
        foreach (var loop in _loops)
        {
            loop.WakeNow();
        }
    }

    /// <summary>After <see cref="Stop"/>, waits until the sockets are closed.</summary>
    public Task WaitForEndAsync() => Task.WhenAll(_loops.Select(static loop => loop.Ended));
}
