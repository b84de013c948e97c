namespace RpcNet.Memory;

/// <summary>What one connection, caller or channel holds.</summary>
/// <param name="budget">The budget that it counts against.</param>
/// <param name="isNative">Whether the memory is outside the managed heap.</param>
internal sealed class MemoryAccount(MemoryBudget budget, bool isNative = false) : MemoryCounter
{
    /// <summary>The budget sees whole steps, so that small calls on different processors rarely write to the same counter.</summary>
    private const long Step = 16 << 10;

    public override MemoryBudget Budget => budget;

    public bool IsLight => budget.IsLight(Bytes);

    /// <summary>Allocates a buffer that never moves, for a pool of an engine. It doesn't count.</summary>
    public static byte[] AllocatePinned(int size)
    {
        BufferPool.Allocating?.Invoke(size);
        return GC.AllocateUninitializedArray<byte>(size, pinned: true);
    }

    protected override void OnChanged(long before, long after)
    {
        var steps = (after / Step) - (before / Step);
        if (steps != 0)
        {
            budget.Add(steps * Step, isNative);
        }
    }
}
