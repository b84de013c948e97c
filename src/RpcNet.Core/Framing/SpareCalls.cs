namespace RpcNet.Framing;

/// <summary>
/// Says how many calls a client may put on a new connection because its other ones are full. Those calls could go on waiting,
/// so they must overload neither the client nor the server, even if all clients add a connection at the same time.
/// </summary>
internal static class SpareCalls
{
    /// <summary>A server in another language may not say how much room it has. It gets a quarter more than one connection.</summary>
    public const int Unstated = 256;

    /// <summary>The other half of MaxConcurrentCalls is for small calls and new clients.</summary>
    private const double UsableShare = 0.5;

    /// <summary>Less isn't worth a connection. It's 128 calls at the default limit.</summary>
    private const double SmallestGrowth = 0.125;

    /// <param name="callsPerConnection">The calls of a full connection.</param>
    /// <param name="shareOfCalls">The share of MaxConcurrentCalls that is in use; 0 at a client.</param>
    /// <param name="shareOfHeap">The share of the heap that is in use. It includes what the application holds for its calls.</param>
    public static int Count(int callsPerConnection, double shareOfCalls, double shareOfHeap)
    {
        var load = Math.Max(shareOfCalls / UsableShare, shareOfHeap);

        // Each full connection may grow by the same factor as the whole process, and at most double.
        var growth = Math.Min((1 / load) - 1, 1);
        return growth < SmallestGrowth ? 0 : (int)(growth * callsPerConnection);
    }
}
