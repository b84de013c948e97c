using System.Runtime;

namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>What one process has used up to now.</summary>
/// <param name="CpuSeconds">User and kernel time.</param>
/// <param name="AllocatedBytes">Managed bytes allocated since its start.</param>
/// <param name="WorkingSetBytes">Resident memory.</param>
/// <param name="HeapBytes">Managed bytes in use.</param>
/// <param name="CompilerSeconds">Time that the JIT compiler has taken.</param>
/// <param name="ContendedLocks">How often a thread had to wait for a managed lock.</param>
internal sealed record ProcessReading(
    double CpuSeconds, long AllocatedBytes, long WorkingSetBytes, long HeapBytes, double CompilerSeconds, long ContendedLocks)
{
    public static ProcessReading Zero => new(0, 0, 0, 0, 0, 0);

    public static ProcessReading operator +(ProcessReading a, ProcessReading b) => new(
        a.CpuSeconds + b.CpuSeconds,
        a.AllocatedBytes + b.AllocatedBytes,
        a.WorkingSetBytes + b.WorkingSetBytes,
        a.HeapBytes + b.HeapBytes,
        a.CompilerSeconds + b.CompilerSeconds,
        a.ContendedLocks + b.ContendedLocks);

    public static ProcessReading Take() => new(
        Environment.CpuUsage.TotalTime.TotalSeconds,
        GC.GetTotalAllocatedBytes(),
        Environment.WorkingSet,
        GC.GetTotalMemory(false),
        JitInfo.GetCompilationTime().TotalSeconds,
        Monitor.LockContentionCount);

    /// <summary>As <see cref="Take"/>, after garbage is gone and freed memory is given back to the system.</summary>
    public static ProcessReading TakeCollected()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        GC.WaitForPendingFinalizers();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return Take();
    }
}
