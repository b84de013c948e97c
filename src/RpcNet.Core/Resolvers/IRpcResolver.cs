namespace RpcNet.Resolvers;

/// <summary>Finds the servers of a target and follows changes.</summary>
/// <remarks>
/// A channel enumerates one sequence at a time. When the sequence throws or ends, the channel keeps the servers that it knows and resolves
/// again after a pause that grows with each failure.
/// </remarks>
public interface IRpcResolver
{
    /// <summary>
    /// Whether the resolver removes failed servers, or reports them as <see cref="ResolvedState.Suspect"/> or
    /// <see cref="ResolvedState.Failed"/>. If it doesn't, the channel ejects a server for a while when it can't connect to it.
    /// </summary>
    /// <value>Default false.</value>
    bool WatchesHealth => false;

    /// <summary>
    /// Whether the first list needs a lookup that fails by itself if a name is wrong. Calls then wait for it for up to 20 s instead of
    /// 5 s, because the system repeats a lost DNS query only after 5 s.
    /// </summary>
    /// <value>Default false.</value>
    bool LooksUpNames => false;

    /// <summary>Yields the complete list of servers as soon as it's known, and again after each change.</summary>
    /// <param name="isConnected">
    /// Returns whether the channel has a working connection to the server with an id. A resolver can use it to keep a server that has
    /// disappeared from its source but still works.
    /// </param>
    /// <param name="cancellationToken">Cancelled when the channel is disposed.</param>
    IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(Func<string, bool> isConnected, CancellationToken cancellationToken);

    /// <summary>
    /// Called when a server of the last list can't be reached. A resolver that polls should poll again soon. Called often and from any
    /// thread. Must not block.
    /// </summary>
    void Refresh()
    {
    }

    /// <summary>Called when the channel has ejected a server because its calls fail. Must not block.</summary>
    void ReportEjection(string id, string reason)
    {
    }
}
