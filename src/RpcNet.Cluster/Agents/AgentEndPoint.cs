using RpcNet.Resolvers;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>An agent's process as a server of a channel. It stays the same server while it moves between hubs.</summary>
/// <remarks>Its directory changes it under a lock. Reading and connecting need none.</remarks>
internal sealed class AgentEndPoint : CarriedEndPoint
{
    /// <summary>How long callers wait for an agent that has lost its hub.</summary>
    public static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(5);

    /// <summary>A tunnel can fail just before the news that its agent has moved.</summary>
    private static readonly TimeSpan s_newsDelay = TimeSpan.FromMilliseconds(250);

    private readonly AgentAccess _access;

    /// <summary>The ways to the agent's newest connection. There are several if the caller follows its hub under two generations.</summary>
    private readonly Dictionary<HubAddress, AgentRoute> _routes = [];
    private volatile Phase _phase = new(Route: null, IsGone: false);

    public AgentEndPoint(AgentRecord record, AgentAccess access)
    {
        _access = access;
        Resolved = new ResolvedEndpoint(record.Id, record.Address) { Name = record.Name, Route = this };
    }

    public ResolvedEndpoint Resolved { get; private set; }

    /// <summary>Null while no hub offers the agent.</summary>
    public AgentRoute? Route => _phase.Route;

    /// <summary>As <see cref="Route"/>, but also null while the agent is silent.</summary>
    public AgentRoute? AnsweringRoute => Route is { Status.State: not PeerState.Silent } route ? route : null;

    /// <summary>Whether it's gone because another process has registered with its name.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>Whether it's gone because it has said so.</summary>
    public bool HasStopped { get; set; }

    /// <summary>Completes when <see cref="Route"/> changes, or the agent is gone.</summary>
    public Task Changed => _phase.Over.Task;

    public override TimeSpan? ReconnectTime => ReturnTime;

    /// <summary>Uses this route from now on, and forgets those to the agent's earlier connections.</summary>
    public void AddRoute(HubAddress hub, AgentRoute route)
    {
        if (Route?.Record.Sequence != route.Record.Sequence)
        {
            _routes.Clear();
        }

        _routes[hub] = route;
        Set(route);
    }

    /// <summary>Forgets this route. If it was in use, another one takes over, if there is any.</summary>
    public void RemoveRoute(HubAddress hub, AgentRoute route)
    {
        if (ReferenceEquals(_routes.GetValueOrDefault(hub), route))
        {
            _routes.Remove(hub);
        }

        if (ReferenceEquals(Route, route))
        {
            Set(_routes.Values.FirstOrDefault());
            UpdateState();
        }
    }

    public void SetGone() => Set(route: null, isGone: true);

    public void UpdateState() => Resolved = Resolved with { State = AnsweringRoute is null ? ResolvedState.Suspect : ResolvedState.Ready };

    public override async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        options = options.With(this, options.Tls.With("agent", peer => _access.ValidateAgent(peer, Resolved.Name!)));
        options.DisableIdleTimeout();
        while (_phase is { IsGone: false, Over.Task: var over, Route: var route })
        {
            try
            {
                if (route is not null)
                {
                    return await ShakeHandsAsync(route, over, options, cancellationToken).ConfigureAwait(false);
                }

                await over.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The agent has moved.
            }
            catch (TransportException e) when (e.Error != TransportError.AuthenticationFailed)
            {
                await over.WaitAsync(s_newsDelay, _access.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!over.IsCompleted)
                {
                    throw;
                }
            }
        }

        if (IsReplaced)
        {
            // The calls that wait here must hear of the new process first.
            await Task.Delay(s_newsDelay, _access.Time, cancellationToken).ConfigureAwait(false);
        }

        throw new TransportException(TransportError.ConnectionRefused, "it's no longer connected to a member");
    }

    public override string ToString() => $"agent {Resolved.Name}";

    private void Set(AgentRoute? route, bool isGone = false)
    {
        var before = _phase;
        Resolved = route is null
            ? Resolved with { State = ResolvedState.Suspect }
            : Resolved with { State = ResolvedState.Ready, Tags = route.Record.FreezeTags() };
        _phase = new Phase(route, isGone);
        before.Over.SetResult();
    }

    /// <summary>Gives up when the route is outdated, so that an agent that stalls the handshake can't delay its hub's stop.</summary>
    private async Task<ITransportConnection> ShakeHandsAsync(
        AgentRoute route, Task outdated, TransportConnectOptions options, CancellationToken cancellationToken)
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var connecting = _access.Engine.ConnectAsync(token => route.OpenAsync(outdated, token), options, attempt.Token).AsTask();
        await Task.WhenAny(connecting, outdated).ConfigureAwait(false);
        await attempt.CancelAsync().ConfigureAwait(false);
        return await connecting.ConfigureAwait(false);
    }

    private sealed record Phase(AgentRoute? Route, bool IsGone)
    {
        public TaskCompletionSource Over { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
