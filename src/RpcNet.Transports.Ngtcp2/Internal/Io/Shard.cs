namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Connections that are always on the same loop, and move to another loop together. An outgoing connection is a shard of its own.
/// A listener has a fixed number of shards.
/// </summary>
internal class Shard(EndpointLoop loop)
{
    private volatile EndpointLoop _loop = loop;

    /// <summary>The loop that serves the shard. Only that loop changes it, so another thread may see an outdated value.</summary>
    public EndpointLoop Loop
    {
        get => _loop;
        set => _loop = value;
    }

    /// <summary>The loop on which the shard is, or soon will be; null once it is removed. Guarded by its <see cref="LoopGroup"/>.</summary>
    public EndpointLoop? Destination { get; set; } = loop;

    /// <summary>Whether the shard has left a loop, and the next loop doesn't have its timers and sockets yet. I/O thread.</summary>
    public bool IsMoving { get; set; }

    /// <summary>The connections that are not freed. I/O thread.</summary>
    public HashSet<LoopMember> Members { get; } = [];

    /// <summary>The packets that its connections have received and sent. Written by the I/O thread.</summary>
    public long Packets { get; set; }

    /// <summary>Runs <paramref name="command"/> on the shard's I/O thread. A move can change the order of commands. Any thread.</summary>
    public void Post(Action command) => Loop.Post(this, command);
}
