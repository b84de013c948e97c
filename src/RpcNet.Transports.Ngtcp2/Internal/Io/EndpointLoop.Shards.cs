namespace RpcNet.Transports.Ngtcp2.Internal.Io;

// How shards leave and arrive. One rule makes that safe without a second lock: a loop asks TryServe before it touches a shard, and
// passes on whatever was sent to it for a shard that has left.
internal sealed partial class EndpointLoop
{
    private volatile bool _hasEnded;

    /// <summary>The number of shards whose loop this is. Guarded by the <see cref="LoopGroup"/>.</summary>
    public int ShardCount { get; set; }

    /// <summary>Whether this loop may work on the shard now. I/O thread.</summary>
    public bool TryServe(Shard shard) => shard.Loop == this && (!shard.IsMoving || TryAdopt(shard));

    /// <summary>Gives the shard to another loop. I/O thread, in a command and after <see cref="FlushCompletions"/>.</summary>
    public void HandOver(Shard shard, EndpointLoop destination)
    {
        AssertOwned();

        // Any command makes the destination adopt the shard. It's posted first, because nothing after it can fail.
        destination.Post(shard, static () => { });
        for (var count = _writes.Count; count > 0; count--)
        {
            var member = _writes.Dequeue();
            if (member.Shard == shard)
            {
                member.WriteScheduled = false;
            }
            else
            {
                _writes.Enqueue(member);
            }
        }

        foreach (var member in shard.Members)
        {
            _timers.Remove(member);
            if (member.OwnSocket is { } socket)
            {
                StopReading(socket);
            }
        }

        _connections -= shard.Members.Count;
        shard.IsMoving = true;
        shard.Loop = destination;
    }

    private bool TryAdopt(Shard shard)
    {
        try
        {
            _timers.Reserve(_connections + shard.Members.Count);
            _writes.EnsureCapacity(_writes.Count + shard.Members.Count);
        }
        catch (OutOfMemoryException)
        {
            // The caller passes its work to the shard's loop, so this loop tries again in its next turn.
            return false;
        }

        // This turn may have begun before the previous loop's last turn, and a connection's time mustn't go back.
        Now = Clock.Read();
        _connections += shard.Members.Count;
        shard.IsMoving = false;
        foreach (var member in shard.Members)
        {
            _timers.Set(member, member.Deadline);
            ScheduleWrite(member);
            if (member.OwnSocket is { } socket)
            {
                AdoptSocket(member, socket);
            }
        }

        return true;
    }

    private void AdoptSocket(LoopMember member, UdpSocket socket)
    {
        try
        {
            AddSocket(socket);
        }
        catch (Exception e) when (e is OutOfMemoryException or TransportException)
        {
            member.Abort(e as OutOfMemoryException ?? new InsufficientMemoryException("The kernel can't watch another socket.", e));
        }
    }

    /// <summary>Passes on what reaches the loop after its end, from threads that hadn't seen a shard leave. Any thread.</summary>
    private void PassOnIfEnded()
    {
        if (!_hasEnded)
        {
            return;
        }

        while (_commands.TryDequeue(out var command))
        {
            try
            {
                if (command.Shard is { } shard && shard.Loop != this)
                {
                    shard.Post(command.Action);
                }
            }
            catch (OutOfMemoryException)
            {
                // As for a command that runs out of memory itself. The other commands and requests must still move on.
            }
        }

        for (var next = Interlocked.Exchange(ref _ready, null); next is { } member;)
        {
            next = member.NextReady;
            if (member.Loop != this)
            {
                member.Loop.PostReady(member);
            }
        }
    }
}
