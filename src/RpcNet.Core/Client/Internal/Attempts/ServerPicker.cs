using System.Runtime.CompilerServices;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Selects and leases a server of one target. It never waits, and doesn't know the call.</summary>
internal sealed class ServerPicker(
    EndpointSelector selector, SubchannelPool subchannels, UnimplementedMethods unimplemented, Outage outage, SlotLines lines)
    : IServerView
{
    /// <summary>The subchannel of a fixed address, which the picker never releases.</summary>
    private readonly SubchannelLease? _fixed =
        selector.Pool.IsFixed ? new(subchannels.Use(selector.Endpoints[0]).Subchannel, isCounted: false) : null;

    private readonly CallLine? _line = selector.WaitsWhenFull ? new() : null;
    private readonly CallLine _canaryLine = new();
    private readonly ConditionalWeakTable<RpcEndpoint, CallLine> _ownerLines = [];

    public TimeSpan? ResolveWait => selector.Pool.Attempted.IsCompleted ? null : selector.Pool.MaxResolveWait;

    public EndpointSnapshot Snapshot => selector.Snapshot;

    public bool MayBeCutOff => selector.HasOnlyLost || (Snapshot.All.Any(IsUnanswered) && !Snapshot.All.Any(IsConnected));

    public TimeSpan? LastCrash => Snapshot.All.Max(server => subchannels.Find(server)?.CrashedAt);

    public int? RecentOutage => _fixed is null ? outage.FindRecent(selector.Health.EmptySince) : null;

    /// <summary>Returns null unless calls wait. A call doesn't wait behind those that need other servers.</summary>
    public CallLine? FindLine(in CallRoute route) =>
        _line is null ? null
        : route.IsSticky && route.FindOwner(Snapshot, []) is { } owner ? _ownerLines.GetValue(owner, static _ => new CallLine())
        : route.IsCanary && Snapshot is var all && route.FindSide(all, []) != all ? _canaryLine
        : _line;

    /// <summary>Returns an attempt at a server that isn't excluded, or none. Servers without the method come last.</summary>
    public Attempt Pick(RpcMethod method, in CallRoute route, ReadOnlySpan<RpcEndpoint> excluded)
    {
        ReadOnlySpan<RpcEndpoint> lastChoice = _fixed is null ? unimplemented.Of(method) : null;
        RpcEndpoint server = null!;
        var isSelected = (lastChoice.Length > 0 && selector.TrySelect(route, [.. excluded, .. lastChoice], out server, method))
            || selector.TrySelect(route, excluded, out server, method);
        var counted = EndpointSelector.IsLoad(method) ? server : null;
        return isSelected
            ? new Attempt(server, _fixed ?? subchannels.TryUse(server) ?? NoLease(counted)) { CountedAt = counted }
            : default;
    }

    /// <summary>Returns an attempt at the server that the caller has chosen.</summary>
    /// <exception cref="RpcFaultException">Unavailable: the server has been removed.</exception>
    public Attempt Pick(RpcMethod method, RpcEndpoint server)
    {
        var attempt = new Attempt(server, subchannels.Use(server)) { CountedAt = EndpointSelector.IsLoad(method) ? server : null };
        attempt.CountedAt?.Enter();
        return attempt;
    }

    /// <summary>Returns an attempt for a call's turn; none if the server is gone or has reached MaxCallsPerServer.</summary>
    public Attempt Pick(RpcMethod method, LineTurn turn)
    {
        var server = turn.Server.Endpoint;
        if (subchannels.TryUse(server) is not { } lease)
        {
            return default;
        }

        if (turn is { Kind: TurnKind.Visit, Server.TakesAsks: true })
        {
            // An ask is no selection, so it doesn't use up the trial of a server that has failed.
            server.Enter();
            return new Attempt(server, lease) { CountedAt = server };
        }

        if (selector.TrySelectOffered(server, method))
        {
            return new Attempt(server, lease) { CountedAt = server };
        }

        lease.Dispose();
        return default;
    }

    public bool TakesAsks(RpcEndpoint server, RpcMethod method) => subchannels.Find(server)?.Slots?.Limits(method) == true;

    public bool HasLine(RpcEndpoint server, RpcMethod method) => lines.WaitAt(server, method);

    public bool IsSteady(RpcEndpoint server)
    {
        using var lease = subchannels.TryUse(server);
        lease?.Subchannel.StartConnecting(isUrgent: false);
        return lease is { Subchannel.IsSteady: true };
    }

    public bool IsConnected(RpcEndpoint server) => subchannels.IsConnected(server);

    public TimeSpan? FailingSince(RpcEndpoint server) => subchannels.Find(server)?.FailingSince;

    public bool MayShareAddress(RpcEndpoint server) => subchannels.Find(server) is not { IsServersOwnAddress: true };

    public bool Lacks(RpcEndpoint server, RpcMethod method) => unimplemented.Of(method).Contains(server);

    public List<RpcEndpoint> FindShunned(in CallRoute route, RpcMethod method) =>
        selector.FindShunned(route, method);

    public bool HasRoom(RpcEndpoint[] excluded) => selector.HasRoom(excluded);

    public RpcFaultException CreateShortageFault(RpcEndpoint[] excluded) => selector.CreateFault(excluded);

    /// <summary>
    /// A server is known to exist if it's in a cluster, or if its connection was only idle. If the target has never worked, and
    /// the cluster sees nothing wrong, the caller needs the error: it probably can't reach the server's address at all.
    /// </summary>
    private bool IsUnanswered(RpcEndpoint server)
    {
        var isInCluster = server.Resolved is { Expected: not null } or { Route: not null };
        var looksLikeOutage = outage.HasWorked || server.State == RpcEndpointState.Suspect;
        return subchannels.Find(server) is { IsUnanswered: true } subchannel && (subchannel.WasIdle || (isInCluster && looksLikeOutage));
    }

    private SubchannelLease? NoLease(RpcEndpoint? countedAt)
    {
        if (!subchannels.IsClosed)
        {
            return null;
        }

        countedAt?.Leave();
        throw new ObjectDisposedException(nameof(RpcChannel));
    }
}
