using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>A member's side of <see cref="AgentProtocol"/>: it admits agents and their callers, and sends agents away.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class AgentHub(IClusterMembership cluster, int maxAgents, TimeProvider time, ILogger logger) : IRenewingHandler
{
    /// <summary>How long a stopping hub takes new calls for agents that are moving.</summary>
    private static readonly TimeSpan s_moveTime = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly AgentLimits _limits = new(maxAgents);
    private readonly ConcurrentDictionary<ITransportConnection, HubClient> _clients = [];
    private readonly LogLimiter _refusals = new(time, TimeSpan.FromSeconds(1));

    /// <summary>The agent of a former customer may keep trying for months.</summary>
    private readonly LogLimiter _tagRefusals = new(time, TimeSpan.FromMinutes(1));
    private readonly long _created = time.GetTimestamp();
    private long _lastHandle = (long)RandomNumberGenerator.GetInt32(int.MaxValue) << 31;
    private long? _askedAt;
    private long? _stoppingAt;

    /// <summary>Raised with the name that an agent has proven, and the reason. Handlers must be quick.</summary>
    public event Action<string, string>? TagsRefused;

    /// <summary>Returns why a client isn't the agent that it claims to be, or null.</summary>
    public required Func<ITransportConnection, AgentRecord, string?> RefuseAgent { get; init; }

    /// <summary>Returns why an agent may not have its tags, or null. <see cref="Reconsider"/> must follow each change.</summary>
    public Func<AgentRecord, string?> RefuseTags { get; init; } = static _ => null;

    /// <summary>Returns why a client may not see and call the agents, or null.</summary>
    public required Func<ITransportConnection, string?> RefuseCaller { get; init; }

    /// <summary>The bidirectional streams that the listener allows on a connection.</summary>
    public required int StreamLimit { get; init; }

    public MemoryBudget Memory { get; init; } = MemoryBudget.Process;

    public AgentList Agents { get; } = new(maxAgents);

    public SslApplicationProtocol ApplicationProtocol => AgentProtocol.Alpn;

    /// <summary>Tunnels that a drain waits for. Each has a running call, or its agent has only just been asked to move.</summary>
    public int BusyTunnels => Held
        .Where(agent => agent.EndsWhenIdle || (_askedAt is { } asked && time.GetElapsedTime(asked) < s_moveTime))
        .Sum(static agent => agent.Tunnels);

    public TimeSpan PauseTimeout { get; init; }

    private IEnumerable<HeldAgent> Held => _clients.Select(static c => c.Value.Agent).OfType<HeldAgent>();

    private bool IsStopping => _stoppingAt is not null;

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
            else
            {
                _askedAt = null;
            }
        }
    }

    /// <summary>Applies changed settings. An agent that has lost its permission gets no new calls, and finishes the others.</summary>
    public void Reconsider(int maxAgents)
    {
        lock (_gate)
        {
            _limits.MaxAgents = maxAgents;
            foreach (var agent in Held)
            {
                agent.Refusal ??= CheckTags(agent.Record);
                if (agent.Refusal is not null)
                {
                    agent.Withdraw.TrySetResult();
                }
            }
        }
    }

    public List<HeldAgent> AskAllToMove(bool isStopping)
    {
        lock (_gate)
        {
            _askedAt ??= time.GetTimestamp();
            _stoppingAt ??= isStopping ? time.GetTimestamp() : null;
            List<HeldAgent> all = [.. Held];
            all.ForEach(static agent => agent.Move.TrySetResult());
            return all;
        }
    }

    /// <summary>Closes agents' connections after their calls. Callers close the tunnels, so an agent can't prolong this.</summary>
    public async Task DrainAsync(Func<ITransportConnection, bool> includes, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var agents = AskAllToMove(isStopping: true).FindAll(agent => includes(agent.Connection));
        agents.ForEach(static agent => agent.EndWhenIdle());

        // The time counts from the start of the stop, as that of the server's own calls does.
        var passed = time.GetElapsedTime(_stoppingAt!.Value);
        var rest = TimeSpan.FromTicks(Math.Max((timeout - passed).Ticks, timeout.Ticks / 10));
        var ended = Task.WhenAll(agents.Select(static agent => agent.End.Task)).WaitAsync(rest, time, cancellationToken);
        if (passed < s_moveTime && cluster.Members.Any(static m => m is { AcceptsAgents: true, IsLocal: false }))
        {
            await ended.WaitAsync(s_moveTime - passed, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        agents.ForEach(static agent => agent.Withdraw.TrySetResult());
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        agents.ForEach(static agent => agent.End.TrySetResult());
    }

    public void AskToReconnect(ITransportConnection connection, string reason)
    {
        var client = _clients.GetValueOrDefault(connection);
        client?.Renew.TrySetResult();
        if (client?.Agent is { } agent)
        {
            agent.MustRenew = true;
            (RefuseAgent(connection, agent.Record) is null ? agent.Move : agent.Withdraw).TrySetResult();
        }
    }

    public async Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var client = new HubClient(connection, PauseTimeout, time);
        _clients[connection] = client;
        var watching = IStreamLossReporter.WatchAsync(connection, () => AskToReconnect(connection, IStreamLossReporter.Reason));
        try
        {
            if (await AdmitAsync(client, cancellationToken).ConfigureAwait(false))
            {
                var service = new HubService(Agents, Memory, () => IsStopping, time, logger);
                var serving = client.Agent is { } agent
                    ? service.HoldAsync(client, agent, ended.Token)
                    : service.ServeCallerAsync(client, ended.Token);
                await serving.ConfigureAwait(false);
            }
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            AgentLog.ConnectionEnded(logger, connection.RemoteEndPoint, e.Message);
        }
        finally
        {
            _clients.TryRemove(connection, out _);
            Forget(client.Agent);
            await connection.CloseAsync(IsStopping ? RpcErrorCode.Draining : RpcErrorCode.NoError, default).ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            await client.DisposeAsync().ConfigureAwait(false);
            await watching.ConfigureAwait(false);
        }
    }

    private async Task<bool> AdmitAsync(HubClient client, CancellationToken cancellationToken)
    {
        var address = client.Connection.RemoteEndPoint;
        var certificate = client.Connection.RemoteCertificate?.Thumbprint;
        if (Note(address, certificate is null ? "it has no certificate" : _limits.TryGreet(certificate)) is not null)
        {
            var code = certificate is null ? RpcErrorCode.Unauthorized : RpcErrorCode.LimitExceeded;
            await client.Connection.CloseAsync(code, cancellationToken).ConfigureAwait(false);
            return false;
        }

        try
        {
            using var limit = new Deadline(AgentProtocol.AnswerTimeout, time, cancellationToken);
            using var fields = await client.ReadRequestAsync(limit.Token).ConfigureAwait(false);
            var refusal = client.Request switch
            {
                HubRequest.Register => Register(client, AgentRecord.Read(fields), hasOtherHub: fields.ReadBoolean()),
                HubRequest.Watch or HubRequest.Call => AdmitCaller(client, fields),
                _ => "the request is unknown",
            };
            return await client.AnswerAsync(refusal, StreamLimit, limit.Token).ConfigureAwait(false);
        }
        finally
        {
            _limits.EndGreeting(certificate!);
        }
    }

    /// <returns>The refusal, or null.</returns>
    private string? AdmitCaller(HubClient client, BinaryReader request)
    {
        var refusal = RefuseCaller(client.Connection) ?? RefuseOtherCluster(request) ?? RefuseOldCaller(request);
        if (refusal is not null)
        {
            return Note(client.Connection.RemoteEndPoint, refusal);
        }

        return RefuseOtherNode(request);
    }

    private static string? RefuseOldCaller(BinaryReader request)
    {
        var followsStates = Link.HasMore(request) && request.ReadBoolean();
        return followsStates ? null : OldPeers.Describe("the caller");
    }

    /// <summary>
    /// A caller that took this member for its predecessor at this address would drop it, with its running calls, once the
    /// predecessor has left the member list. That mistake is usual after a restart, so it isn't logged.
    /// </summary>
    private string? RefuseOtherNode(BinaryReader request)
    {
        var own = cluster.Local.Id.Value;
        var expected = Link.HasMore(request) ? request.ReadString() : own;
        return expected == own ? null : $"its address now belongs to the member {own}";
    }

    /// <summary>Clusters can share a certificate, and this process may have the address that another cluster's hub had.</summary>
    private string? RefuseOtherCluster(BinaryReader request)
    {
        var expected = request.ReadString();
        return expected == "" || expected == cluster.Local.ClusterName ? null : "this member belongs to another cluster";
    }

    private string? CheckTags(AgentRecord agent)
    {
        var refusal = RefuseTags(agent);
        if (refusal is not null)
        {
            TagsRefused?.Invoke(agent.Name, refusal);
        }

        return refusal;
    }

    private string? Note(IPEndPoint client, string? refusal)
    {
        if (refusal is not null)
        {
            _refusals.Log(count => AgentLog.Refused(logger, PeerAddress.Format(client), refusal, count));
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
            // Under the lock, so that no agent slips past Reconsider.
            if (refusal is null && CheckTags(record) is { } forbidden)
            {
                _tagRefusals.Log(count => AgentLog.Refused(logger, PeerAddress.Format(address), forbidden, count));
                return forbidden;
            }

            var reluctance = Reluctance;
            var isOptional = hasOtherHub && reluctance is not null
                && !Held.Any(held => held.MustRenew && held.Record.Id == record.Id && held.Record.Sequence + 1 == record.Sequence);
            if (refusal is null && (IsStopping || isOptional))
            {
                return IsStopping ? "this member is stopping" : reluctance;
            }

            refusal ??= _limits.TryEnter(record.Name, time.GetElapsedTime(_created));
            if (refusal is null)
            {
                _lastHandle++;
                var certificate = CertificateTerm.Of(client.Connection.RemoteCertificate!);
                record = record with { Address = address, Since = time.GetUtcNow(), Certificate = certificate };
                client.Agent = new HeldAgent(_lastHandle, record, client.Connection);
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
                _limits.Leave(agent.Record.Name);
            }
        }
    }
}
