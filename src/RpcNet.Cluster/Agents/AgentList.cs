using System.Threading.Channels;
using RpcNet.Cluster.Links;

namespace RpcNet.Cluster.Agents;

/// <summary>The agents that a hub offers, and the callers that follow them. All members may be called concurrently.</summary>
internal sealed class AgentList(int maxAgents)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, HeldAgent> _present = [];
    private readonly List<ChannelWriter<Change>> _watchers = [];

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
            foreach (var watcher in _watchers)
            {
                // A caller that is this far behind starts again.
                _ = watcher.TryWrite(new Change(notice, agent.Handle, agent.Record)) || watcher.TryComplete();
            }
        }
    }

    /// <summary>Sends all agents, and then each change. The end of the stream tells the caller to start again.</summary>
    public async Task SendAsync(Link link, Task renew, CancellationToken cancellationToken)
    {
        var changes = Channel.CreateBounded<Change>((2 * maxAgents) + 1024);
        lock (_gate)
        {
            foreach (var agent in _present.Values)
            {
                changes.Writer.TryWrite(new Change(AgentNotice.Present, agent.Handle, agent.Record));
            }

            changes.Writer.TryWrite(new Change(AgentNotice.Complete, Handle: 0, Record: null));
            _watchers.Add(changes);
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
                _watchers.Remove(changes);
            }
        }
    }

    private sealed record Change(AgentNotice Notice, long Handle, AgentRecord? Record)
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
            }
        }
    }
}
