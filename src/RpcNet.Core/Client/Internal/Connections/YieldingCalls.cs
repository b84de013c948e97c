namespace RpcNet.Client.Internal;

/// <summary>
/// Knows whether a connection may have calls that <see cref="ICallOwner.Yields">yield</see>, and ends them when it's full.
/// Any thread may use it, without a lock.
/// </summary>
/// <param name="recall">Ends the chosen calls, on lanes and on streams, with a message.</param>
internal sealed class YieldingCalls(CallTable table, Action<Func<ICallOwner, bool>, string> recall)
{
    private volatile bool _mayExist;

    /// <summary>Notes a call that may have to yield. On an additional connection, no call does.</summary>
    public void OnStarted(in CallSetup setup)
    {
        if (setup is { Owner.Yields: true, HasPlace: false })
        {
            _mayExist = true;
        }
    }

    /// <summary>Ends the calls that yield, if the connection is full.</summary>
    /// <param name="streamCalls">The calls that have a stream of their own, or wait for one.</param>
    public void MakeRoom(int streamCalls)
    {
        if (Math.Max(table.Used + 1, streamCalls) > table.Capacity && _mayExist)
        {
            _mayExist = false;
            recall(static call => call.Yields, "The application's calls need the connection.");
        }
    }
}
