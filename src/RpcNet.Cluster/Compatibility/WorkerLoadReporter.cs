using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace RpcNet.Cluster;

public sealed partial class WorkerLoadReporter
{
    /// <summary>Creates a reporter with the capacity in <paramref name="options"/>.</summary>
    [Obsolete("Set the property Capacity."), EditorBrowsable(EditorBrowsableState.Never), OverloadResolutionPriority(-1)]
    public WorkerLoadReporter(WorkerLoadOptions? options, TimeProvider? timeProvider = null)
        : this(timeProvider) => Capacity = options?.Capacity ?? 0;
}
