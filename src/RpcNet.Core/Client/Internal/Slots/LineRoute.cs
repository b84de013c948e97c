using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Says which servers a waiting call can use. Calls with the same route share a <see cref="SlotLine"/>.</summary>
/// <param name="Side">The call's route without its key.</param>
/// <param name="Only">The server of the call's key, or the server that the caller has chosen; usually null.</param>
/// <param name="Barred">The servers whose handler has failed the call.</param>
internal sealed record LineRoute(RpcMethod Method, CallRoute Side, RpcEndpoint? Only, RpcEndpoint[] Barred)
{
    /// <summary>Whether the caller has chosen <see cref="Only"/>, so that its state doesn't matter.</summary>
    public bool IsChosen { get; init; }

    public bool IsSameAs(LineRoute other) =>
        (Method.FullName, Side, Only, IsChosen) == (other.Method.FullName, other.Side, other.Only, other.IsChosen)
        && Barred.Length == other.Barred.Length
        && Barred.All(other.Barred.Contains);

    /// <summary>Returns the servers that the calls would wait for if all were connected and well.</summary>
    public RpcEndpoint[] FindWanted(EndpointSnapshot all) => Only is null ? FindBest(all, Barred) : [Only];

    /// <summary>Returns the failing servers. They have free slots, but waiting for other servers is better.</summary>
    public List<RpcEndpoint> FindShunned(IServerView servers) => Only is null ? servers.FindShunned(Side, Method) : [];

    /// <summary>Returns the servers that the calls wait for now.</summary>
    public RpcEndpoint[] FindReachable(IServerView servers)
    {
        var all = servers.Snapshot;
        if (Only is not null)
        {
            var takesCalls = IsChosen || all.LastResort.Without([Only]).Count < all.LastResort.Count;
            return takesCalls && servers.IsConnected(Only) ? [Only] : [];
        }

        RpcEndpoint[] impossible = [.. Barred, .. all.All.Where(s => !servers.IsConnected(s))];
        var best = FindBest(all, [.. impossible, .. FindShunned(servers), .. all.All.Where(s => servers.Lacks(s, Method))]);
        return best.Length > 0 ? best : FindBest(all, impossible);
    }

    private RpcEndpoint[] FindBest(EndpointSnapshot all, RpcEndpoint[] excluded) =>
        Side.FindSide(all, excluded).Without(excluded).Endpoints.ToArray();
}
