using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>A member's side of <see cref="AgentProtocol"/>: it holds agents, and relays their callers' connections.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class AgentHub(IClusterMembership cluster, int maxAgents, TimeProvider time, ILogger logger) : IRenewingHandler
{
    private static readonly TimeSpan s_answerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a stopping hub takes new calls for agents that are moving.</summary>
    private static readonly TimeSpan s_moveTime = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<ITransportConnection, HeldAgent> _held = [];
    private readonly AgentLimits _limits = new(maxAgents);
    private readonly ClientLimit _strangers = new(4096);
    private readonly LogLimiter _refusals = new(time, TimeSpan.FromSeconds(1));
    private readonly long _created = time.GetTimestamp();
    private long _lastHandle = (long)RandomNumberGenerator.GetInt32(int.MaxValue) << 31;
    private bool _isStopping;

    /// <summary>Returns why a client isn't the agent that it claims to be, or null.</summary>
    public required Func<ITransportConnection, AgentRecord, string?> RefuseAgent { get; init; }

    /// <summary>Returns why a client may not see and call the agents, or null.</summary>
    public required Func<ITransportConnection, string?> RefuseCaller { get; init; }

    /// <summary>The bidirectional streams that the listener allows on a connection.</summary>
    public required int StreamLimit { get; init; }

    public AgentList Agents { get; } = new(maxAgents);

    public SslApplicationProtocol ApplicationProtocol => AgentProtocol.Alpn;

    /// <summary>Why agents are better off elsewhere. This hub still takes those that have no other.</summary>
    private string? Reluctance => StateTags.IsSet(cluster.Local.Tags, StateTags.Draining) || !cluster.HasQuorum
        ? "this member is drained or has no quorum"
        : null;

    /// <summary>Sends the agents away whenever this member is drained or cut off.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var _ in cluster.SubscribeAsync(stop).ConfigureAwait(false))
        {
            if (Reluctance is not null)
            {
                AskAllToMove(isStopping: false);
            }
        }
    }

    public List<HeldAgent> AskAllToMove(bool isStopping)
    {
        lock (_gate)
        {
            _isStopping |= isStopping;
            List<HeldAgent> all = [.. _held.Values];
            all.ForEach(static agent => agent.Move.TrySetResult());
            return all;
        }
    }

    /// <summary>Closes agents' connections after their calls. Callers close the tunnels, so an agent can't prolong this.</summary>
    public async Task DrainAsync(Func<ITransportConnection, bool> includes, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var agents = AskAllToMove(isStopping: true).FindAll(agent => includes(agent.Connection));
        agents.ForEach(static agent => agent.EndWhenIdle());
        var ended = Task.WhenAll(agents.Select(static agent => agent.End.Task)).WaitAsync(timeout, time, cancellationToken);
        if (cluster.Members.Any(static m => m is { AcceptsAgents: true, IsLocal: false }))
        {
            await ended.WaitAsync(s_moveTime, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        agents.ForEach(static agent => agent.Withdraw.TrySetResult());
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        agents.ForEach(static agent => agent.End.TrySetResult());
    }

    public void AskToReconnect(ITransportConnection connection, string reason)
    {
        lock (_gate)
        {
            _held.GetValueOrDefault(connection)?.Move.TrySetResult();
        }
    }

    public async Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var client = new HubClient(connection);
        try
        {
            if (await AdmitAsync(client, cancellationToken).ConfigureAwait(false))
            {
                await (client.Agent is { } agent ? HoldAsync(client, agent, ended.Token) : ServeCallerAsync(client, ended.Token))
                    .ConfigureAwait(false);
            }
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            AgentLog.ConnectionEnded(logger, connection.RemoteEndPoint, e.Message);
        }
        finally
        {
            Forget(client.Agent);
            await connection.CloseAsync(_isStopping ? RpcErrorCode.Draining : RpcErrorCode.NoError, default).ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            await client.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<bool> AdmitAsync(HubClient client, CancellationToken cancellationToken)
    {
        var address = client.Connection.RemoteEndPoint;
        var isAnonymous = client.Connection.RemoteCertificate is null;
        if ((isAnonymous ? "it has no certificate" : _strangers.TryEnter(address.Address)) is { } unwanted)
        {
            _refusals.Log(count => AgentLog.Refused(logger, address, unwanted, count));
            var code = isAnonymous ? RpcErrorCode.Unauthorized : RpcErrorCode.LimitExceeded;
            await client.Connection.CloseAsync(code, cancellationToken).ConfigureAwait(false);
            return false;
        }

        try
        {
            using var limit = new Deadline(s_answerTimeout, time, cancellationToken);
            using var fields = await client.ReadRequestAsync(limit.Token).ConfigureAwait(false);
            var refusal = client.Request switch
            {
                HubRequest.Register => Register(client, AgentRecord.Read(fields), hasOtherHub: fields.ReadBoolean()),
                HubRequest.Watch or HubRequest.Call => Note(address, RefuseCaller(client.Connection)),
                _ => "the request is unknown",
            };
            return await client.AnswerAsync(refusal, StreamLimit, limit.Token).ConfigureAwait(false);
        }
        finally
        {
            _strangers.Leave(address.Address);
        }
    }

    private string? Note(IPEndPoint client, string? refusal)
    {
        if (refusal is not null)
        {
            _refusals.Log(count => AgentLog.Refused(logger, client, refusal, count));
        }

        return refusal;
    }

    /// <returns>The refusal, or null.</returns>
    private string? Register(HubClient client, AgentRecord record, bool hasOtherHub)
    {
        var address = client.Connection.RemoteEndPoint;
        var refusal = AgentRecord.IsName(record.Name) ? AgentRecord.CheckTags(record.Tags) : $"a name {AgentRecord.NameRule}";
        refusal ??= RefuseAgent(client.Connection, record);
        lock (_gate)
        {
            var reluctance = Reluctance;
            if (refusal is null && (_isStopping || (hasOtherHub && reluctance is not null)))
            {
                return _isStopping ? "this member is stopping" : reluctance;
            }

            refusal ??= _limits.TryEnter(record.Name, time.GetElapsedTime(_created));
            if (refusal is null)
            {
                _lastHandle++;
                client.Agent = new HeldAgent(_lastHandle, record with { Address = address, Since = time.GetUtcNow() }, client.Connection);
                _held[client.Connection] = client.Agent;
                _ = reluctance is not null && client.Agent.Move.TrySetResult();
            }
        }

        return Note(address, refusal);
    }

    private void Forget(HeldAgent? agent)
    {
        if (agent is not null)
        {
            lock (_gate)
            {
                agent.End.TrySetResult();
                _held.Remove(agent.Connection);
                _limits.Leave(agent.Record.Name);
            }
        }
    }

    private async Task HoldAsync(HubClient client, HeldAgent agent, CancellationToken ended)
    {
        AgentLog.Accepted(logger, agent.Record.Name, agent.Record.Address);
        Agents.Announce(agent, AgentNotice.Present);
        client.Run(NotifyAsync(client.Control, agent, ended));
        var farewell = AgentProtocol.ReadAsync(client.Control, ended);
        var over = Task.WhenAny(client.NextStream, agent.End.Task).WaitAsync(ended);
        await Task.WhenAny(farewell, agent.Withdraw.Task, over).ConfigureAwait(false);

        var said = farewell.IsCompleted ? await farewell.ConfigureAwait(false) : AgentNotice.Absent;
        var isGone = said == AgentNotice.Gone || client.NextStream.IsCompletedSuccessfully;
        Agents.Announce(agent, isGone ? AgentNotice.Gone : AgentNotice.Absent);
        AgentLog.Left(logger, agent.Record.Name, said switch
        {
            _ when client.NextStream.IsCompletedSuccessfully => "it violated the protocol",
            AgentNotice.Gone => "it stops",
            _ when said is null || client.NextStream.IsCompleted => "its connection has ended",
            _ => "it moves",
        });
        agent.EndWhenIdle();
        await over.ConfigureAwait(false);
    }

    private static async Task NotifyAsync(Link link, HeldAgent agent, CancellationToken ended)
    {
        await agent.Move.Task.WaitAsync(ended).ConfigureAwait(false);
        await AgentProtocol.WriteAsync(link, AgentNotice.Move, ended).ConfigureAwait(false);
        await agent.Withdraw.Task.WaitAsync(ended).ConfigureAwait(false);
        await AgentProtocol.WriteAsync(link, AgentNotice.Absent, ended).ConfigureAwait(false);
    }

    private async Task ServeCallerAsync(HubClient client, CancellationToken ended)
    {
        if (client.Request == HubRequest.Watch)
        {
            client.Run(Agents.SendAsync(client.Control, ended));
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
        using var limit = new Deadline(s_answerTimeout, time, ended);
        var handle = new byte[sizeof(long)];
        for (var filled = 0; filled < handle.Length;)
        {
            var read = await caller.ReadAsync(handle.AsMemory(filled), limit.Token).ConfigureAwait(false);
            filled += read > 0 && caller.CanWrite ? read : throw new EndOfStreamException();
        }

        var agent = Agents.Get(BinaryPrimitives.ReadInt64LittleEndian(handle));
        var stream = await agent.OpenAsync(limit.Token).ConfigureAwait(false);
        try
        {
            await Relay.RunAsync(caller, stream).ConfigureAwait(false);
        }
        finally
        {
            agent.Release();
        }
    }
}
