using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Diagnostics;
using RpcNet.Memory;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>Serves the agents and callers that a hub has admitted, until their connections end.</summary>
internal sealed class HubService(AgentList agents, MemoryBudget memory, Func<bool> isStopping, TimeProvider time, ILogger logger)
{
    public async Task HoldAsync(HubClient client, HeldAgent agent, CancellationToken ended)
    {
        AgentLog.Accepted(logger, agent.Record.Name, PeerAddress.Format(agent.Record.Address));
        agents.Announce(agent, AgentNotice.Present);
        client.Run(NotifyAsync(client.Control, agent, ended));
        client.Run(PeerStatus.FollowAsync(PeerStatus.HopsOf(agent.Connection), state => agents.AnnounceState(agent, state), ended));
        var farewell = AgentProtocol.ReadAsync(client.Control, ended);
        var over = Task.WhenAny(client.NextStream, agent.End.Task).WaitAsync(ended);
        await Task.WhenAny(farewell, agent.Withdraw.Task, over).ConfigureAwait(false);

        var said = farewell.IsCompleted ? await farewell.ConfigureAwait(false) : AgentNotice.Absent;
        var isGone = said == AgentNotice.Gone || client.NextStream.IsCompletedSuccessfully;
        agents.Announce(agent, isGone ? AgentNotice.Gone : AgentNotice.Absent);
        AgentLog.Left(logger, agent.Record.Name, said switch
        {
            _ when client.NextStream.IsCompletedSuccessfully => "it violated the protocol",
            AgentNotice.Gone => "it stops",
            _ when said is null || client.NextStream.IsCompleted => "its connection has ended",
            _ => agent.Refusal ?? "it moves",
        });
        agent.EndWhenIdle();
        await over.ConfigureAwait(false);
    }

    private static async Task NotifyAsync(Link link, HeldAgent agent, CancellationToken ended)
    {
        await Task.WhenAny(agent.Move.Task, agent.Withdraw.Task).WaitAsync(ended).ConfigureAwait(false);
        await AgentProtocol.WriteAsync(link, AgentNotice.Move, ended).ConfigureAwait(false);
        await agent.Withdraw.Task.WaitAsync(ended).ConfigureAwait(false);
        await AgentProtocol.WriteAsync(link, AgentNotice.Absent, ended).ConfigureAwait(false);
    }

    public async Task ServeCallerAsync(HubClient client, CancellationToken ended)
    {
        if (client.Request == HubRequest.Watch)
        {
            client.Run(agents.SendAsync(client.Control, client.Renew.Task, ended));
        }

        var stream = await client.NextStream.WaitAsync(ended).ConfigureAwait(false);
        while (true)
        {
            client.Run(RelayAsync(stream, ended));
            stream = await client.Connection.AcceptStreamAsync(ended).ConfigureAwait(false);
        }
    }

    private async Task RelayAsync(ITransportStream caller, CancellationToken ended)
    {
        await using var closing = caller.ConfigureAwait(false);
        using var limit = new Deadline(AgentProtocol.AnswerTimeout, time, ended);
        var handle = new byte[sizeof(long)];
        for (var filled = 0; filled < handle.Length;)
        {
            var read = await caller.ReadAsync(handle.AsMemory(filled), limit.Token).ConfigureAwait(false);
            filled += read > 0 && caller.CanWrite ? read : throw new EndOfStreamException();
        }

        var agent = agents.Get(BinaryPrimitives.ReadInt64LittleEndian(handle));
        var stream = await agent.OpenAsync(limit.Token).ConfigureAwait(false);
        try
        {
            await Relay.RunAsync(caller, stream, memory, isStopping).ConfigureAwait(false);
        }
        finally
        {
            agent.Release(stream);
        }
    }
}
