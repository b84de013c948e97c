using System.Threading.Channels;
using RpcNet.Cluster.Links;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>The agents that a hub offers, and the callers that follow them. All members may be called concurrently.</summary>
internal sealed class AgentList(int maxAgents)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, HeldAgent> _present = [];
    private readonly List<Watcher> _watchers = [];

    public int Count => _present.Count;

    /// <exception cref="IOException">There's no such agent.</exception>
    public HeldAgent Get(long handle)
    {
        lock (_gate)
        {
            return _present.GetValueOrDefault(handle) ?? throw new IOException("The agent has left this member.");
        }
    }

    public void Announce(HeldAgent agent, AgentNotice notice)
    {
        lock (_gate)
        {
            _ = notice == AgentNotice.Present ? _present.TryAdd(agent.Handle, agent) : _present.Remove(agent.Handle);
            _watchers.ForEach(watcher => watcher.Tell(new Change(notice, agent.Handle, agent.Record)));
        }
    }

    /// <summary>Tells callers that an agent has fallen silent or answers again.</summary>
    public void AnnounceState(HeldAgent agent, PeerState state)
    {
        lock (_gate)
        {
            var before = agent.Status.State;
            agent.Status.Set(state == PeerState.Overdue ? PeerState.Alive : state);
            if (agent.Status.State != before && _present.ContainsKey(agent.Handle))
            {
                _watchers.ForEach(watcher => watcher.TellState(agent, before));
            }
        }
    }

    /// <summary>Sends all agents, and then each change. The end of the stream tells the caller to start again.</summary>
    public async Task SendAsync(Link link, Task renew, CancellationToken cancellationToken)
    {
        var changes = Channel.CreateBounded<Change>((2 * Math.Max(maxAgents, Count)) + 1024);
        var watcher = new Watcher(changes);
        lock (_gate)
        {
            foreach (var agent in _present.Values)
            {
                watcher.Tell(new Change(AgentNotice.Present, agent.Handle, agent.Record));
                watcher.TellState(agent, before: PeerState.Alive);
            }

            changes.Writer.TryWrite(new Change(AgentNotice.Complete, Handle: 0, Record: null));
            _watchers.Add(watcher);
        }

        _ = renew.ContinueWith(_ => changes.Writer.TryComplete(), TaskScheduler.Default);
        try
        {
            await foreach (var change in changes.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                await link.WriteFieldsAsync(change.Write, isLast: false, cancellationToken).ConfigureAwait(false);
            }

            await link.EndAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _watchers.Remove(watcher);
            }
        }
    }

    private sealed class Watcher(ChannelWriter<Change> changes)
    {
        public void Tell(Change change)
        {
            // A caller that is this far behind starts again.
            if (!changes.TryWrite(change))
            {
                changes.TryComplete();
            }
        }

        public void TellState(HeldAgent agent, PeerState before)
        {
            var state = agent.Status.State;
            if (state != before)
            {
                Tell(new Change(AgentNotice.State, agent.Handle, Record: null, state));
            }
        }
    }

    private sealed record Change(AgentNotice Notice, long Handle, AgentRecord? Record, PeerState State = default)
    {
        public void Write(BinaryWriter writer)
        {
            writer.Write((byte)Notice);
            writer.Write(Handle);
            if (Notice == AgentNotice.Present)
            {
                Record!.Write(writer);
                writer.Write(Record.Address.ToString());
                writer.Write(Record.Since.ToUnixTimeMilliseconds());
                Record.Certificate!.Write(writer);
            }
            else if (Notice == AgentNotice.State)
            {
                writer.Write((byte)State);
            }
        }
    }
}
