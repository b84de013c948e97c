using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>A target's servers as they are now.</summary>
internal interface IServerView
{
    /// <summary>How long a call waits for the first answer of the target's resolver; null once that has come.</summary>
    TimeSpan? ResolveWait { get; }

    /// <summary>The number of the <see cref="Outage"/> that a call without a server is in; null unless it's recent.</summary>
    int? RecentOutage { get; }

    EndpointSnapshot Snapshot { get; }

    /// <summary>Whether the caller reaches no server, although a member or an agent may only be silent.</summary>
    bool MayBeCutOff { get; }

    /// <summary>The latest <see cref="ISubchannel.CrashedAt"/> of the servers.</summary>
    TimeSpan? LastCrash { get; }

    bool IsConnected(RpcEndpoint server);

    /// <inheritdoc cref="ISubchannel.FailingSince"/>
    TimeSpan? FailingSince(RpcEndpoint server);

    /// <summary>Whether other replicas may have the server's address.</summary>
    bool MayShareAddress(RpcEndpoint server);

    /// <summary>See <see cref="ISubchannel.IsSteady"/>. If there's no connection, one is started for the next time.</summary>
    bool IsSteady(RpcEndpoint server);

    /// <summary>Whether the server has said that it doesn't know the method.</summary>
    bool Lacks(RpcEndpoint server, RpcMethod method);

    /// <summary>Whether calls of the method already wait for the server.</summary>
    bool HasLine(RpcEndpoint server, RpcMethod method);

    /// <summary>See <see cref="LineServer.TakesAsks"/>.</summary>
    bool TakesAsks(RpcEndpoint server, RpcMethod method);

    /// <inheritdoc cref="EndpointSelector.FindShunned"/>
    List<RpcEndpoint> FindShunned(in CallRoute route, RpcMethod method);

    /// <summary>Whether a server that isn't excluded can take a call.</summary>
    bool HasRoom(RpcEndpoint[] excluded);

    /// <summary>Creates the fault that says why <see cref="HasRoom"/> is false.</summary>
    RpcFaultException CreateShortageFault(RpcEndpoint[] excluded);
}
