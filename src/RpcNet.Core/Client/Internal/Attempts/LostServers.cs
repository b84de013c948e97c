namespace RpcNet.Client.Internal;

/// <summary>
/// Counts the server processes that have vanished while they ran one call. The items of a stream don't reset the count, because
/// a job can send an item before each crash. Only time does.
/// </summary>
/// <remarks>It has no clock or lock.</remarks>
internal sealed class LostServers
{
    /// <summary>After as long a run, Kubernetes forgets the crashes of a container.</summary>
    private static readonly TimeSpan SteadyRun = TimeSpan.FromMinutes(10);

    /// <summary>Without a new item, a quiet subscription looks like a job that repeats its work up to the crash.</summary>
    private static readonly TimeSpan SteadyQuietRun = TimeSpan.FromHours(1);

    private readonly HashSet<long> _named = [];
    private int _unnamed;

    public int Count => _named.Count + _unnamed;

    /// <summary>Whether an attempt of a stream has lasted so long that the call's earlier failures no longer count.</summary>
    public static bool IsSteady(TimeSpan run, bool hadItems) => run >= (hadItems ? SteadyRun : SteadyQuietRun);

    /// <summary>Whether an attempt has lost a server that hadn't announced its stop.</summary>
    public static bool IsLoss(RpcFaultException fault) =>
        fault is { Origin: FaultOrigin.Connection, MayHaveExecuted: true, IsServerStopping: false };

    /// <summary>A process counts once. If it's lost again, only its connection had broken.</summary>
    public void Add(RpcFaultException fault)
    {
        if (fault.ServerProcess == 0)
        {
            _unnamed++;
        }
        else
        {
            _named.Add(fault.ServerProcess);
        }
    }

    public void Clear()
    {
        _named.Clear();
        _unnamed = 0;
    }
}
