using System.Runtime.InteropServices;

namespace RpcNet.Memory;

/// <summary>Tells a budget what has survived each full garbage collection. Only those can tell data from garbage.</summary>
/// <remarks>Nothing refers to this object, so its finalizer runs after each collection of its generation.</remarks>
internal sealed class CollectionWatch
{
    private WeakGCHandle<MemoryBudget> _budget;
    private long _lastIndex;

    private CollectionWatch(MemoryBudget budget) => _budget = new(budget);

    ~CollectionWatch()
    {
        if (!_budget.IsAllocated || !_budget.TryGetTarget(out var budget))
        {
            _budget.Dispose();
            return;
        }

        GC.ReRegisterForFinalize(this);
        try
        {
            Report(GC.GetGCMemoryInfo(GCKind.FullBlocking), budget);
            Report(GC.GetGCMemoryInfo(GCKind.Background), budget);
        }
        catch (OutOfMemoryException)
        {
            // It would end the process here. The next collection comes soon.
        }
    }

    public static void Start(MemoryBudget budget)
    {
        // An object that never dies would keep a plug-in's copy of RpcNet loaded.
        if (!typeof(CollectionWatch).Assembly.IsCollectible)
        {
            _ = new CollectionWatch(budget);
        }
    }

    private void Report(GCMemoryInfo collection, MemoryBudget budget)
    {
        if (collection.Index > _lastIndex)
        {
            _lastIndex = collection.Index;

            // The pool's buffers serve the next calls.
            budget.OnCollected(collection.PromotedBytes - LargeBuffers.Shared.IdleBytes, isExact: !collection.Concurrent);
        }
    }
}
