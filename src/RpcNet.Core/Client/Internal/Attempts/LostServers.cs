namespace RpcNet.Client.Internal;

/// <summary>
/// Counts the server processes that have vanished while they ran one call. The items of a stream don't reset the count, because
/// a job can send an item before each crash. Only time does.
/// </summary>
/// <remarks>It has no clock or lock.</remarks>
internal sealed class LostServers
{
    /// <summary>Below the 5 minutes after which proxies such as Cloud Run's end a connection. That looks like a crash.</summary>
    private static readonly TimeSpan SteadyRun = TimeSpan.FromMinutes(4);

    /// <summary>Without a new item, a quiet subscription looks like a job that repeats its work up to the crash.</summary>
    private static readonly TimeSpan SteadyQuietRun = TimeSpan.FromHours(1);

    private readonly List<ServerLoss> _losses = [];

    /// <summary>The count at the latest loss.</summary>
    public int Count => _losses.Count;

    /// <summary>Whether an attempt of a stream has lasted so long that the call's earlier failures no longer count.</summary>
    public static bool IsSteady(TimeSpan run, bool hadItems) => run >= (hadItems ? SteadyRun : SteadyQuietRun);

    /// <summary>Takes in a failed attempt.</summary>
    public void Add(RpcFaultException fault)
    {
        if (fault is not { MayHaveExecuted: true, Loss: { } loss })
        {
            return;
        }

        // A process that has run the call again had only lost its connection.
        _losses.RemoveAll(earlier => (earlier.Process != 0 && earlier.Process == loss.Process) || earlier.HasAnswered());
        if (!loss.IsOrderly)
        {
            _losses.Add(loss);
        }
    }

    public void Clear() => _losses.Clear();
}
