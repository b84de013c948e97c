namespace RpcNet.Transports;

/// <summary>
/// A connection that notices streams that have ended but are never freed, on either side. Each takes the place of
/// another stream for good, so the connection's owner should move to a new connection.
/// </summary>
internal interface IStreamLossReporter
{
    const string Reason = "the connection has lost too many of its streams";

    /// <summary>Completes when too many streams are lost, and otherwise never. Open streams go on working.</summary>
    Task StreamsLost { get; }

    /// <summary>Calls <paramref name="replace"/> if a connection loses its streams. Completes then, or with the connection.</summary>
    static async Task WatchAsync(ITransportConnection connection, Action replace)
    {
        if (connection is IStreamLossReporter { StreamsLost: var lost }
            && await Task.WhenAny(connection.Closed, lost).ConfigureAwait(false) == lost)
        {
            replace();
        }
    }
}
