using RpcNet.Resolvers;

namespace RpcNet.Cluster.Director;

/// <summary>
/// The workers that a client knows from directors. A director's list may be wrong: one that has just started doesn't know all workers yet,
/// and one that is cut off from them considers them failed. So a worker that is missing from the list is kept as a suspect as long as the
/// client has a connection to it.
/// </summary>
internal sealed class KnownWorkers
{
    private Dictionary<string, (ResolvedEndpoint Worker, int NamedBy)> _workers = [];

    /// <summary>The number of workers that were kept although the director didn't report them.</summary>
    public int Unconfirmed { get; private set; }

    /// <summary>The workers in use. May be read concurrently.</summary>
    public IEnumerable<ResolvedEndpoint> All => Volatile.Read(ref _workers).Values.Select(static w => w.Worker);

    /// <summary>Applies a director's list.</summary>
    /// <param name="director">A number that changes whenever a connection to a director ends.</param>
    /// <param name="named">The workers on the list. Those that the director suspects have the state Suspect.</param>
    /// <param name="isConnected">Returns whether the client has a connection to the worker with an id.</param>
    /// <returns>The workers to use from now on.</returns>
    public List<ResolvedEndpoint> Update(int director, IReadOnlyCollection<ResolvedEndpoint> named, Func<string, bool> isConnected)
    {
        var workers = named.ToDictionary(static w => w.Id, w => (Worker: w, NamedBy: director));
        var nodes = named.Select(static w => NodeOf(w)).ToHashSet();
        var addresses = named.Select(static w => w.Address).ToHashSet();
        var missing = _workers.Values
            .Where(w => !nodes.Contains(NodeOf(w.Worker)) && !addresses.Contains(w.Worker.Address) && !HasLeft(w.Worker, w.NamedBy))
            .ToList();
        var connected = missing.FindAll(w => isConnected(w.Worker.Id));

        // Idle connections get closed. If that would leave no workers, keep those that may still respond.
        foreach (var (worker, namedBy) in workers.Count + connected.Count > 0 ? connected : missing)
        {
            workers[worker.Id] = (worker with { State = ResolvedState.Suspect, Load = null }, namedBy);
        }

        Unconfirmed = workers.Count - named.Count;
        _workers = workers;
        return [.. workers.Values.Select(static w => w.Worker)];

        // A member is suspected before it's considered failed. If a healthy one disappears, it has left or is no longer a worker.
        bool HasLeft(ResolvedEndpoint worker, int namedBy) => namedBy == director && worker.State == ResolvedState.Ready;
    }

    /// <summary>Returns the node id without the generation.</summary>
    private static string NodeOf(ResolvedEndpoint worker) => worker.Id[..worker.Id.LastIndexOf('/')];
}
