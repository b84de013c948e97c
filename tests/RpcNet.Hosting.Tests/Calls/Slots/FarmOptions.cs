using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>The shape of a <see cref="Farm"/>. Slots and MaxWaiting apply to each worker. Times are milliseconds.</summary>
internal sealed record FarmOptions(TargetKind Target, int Workers, int Slots, Callers Callers = Callers.OneProcess)
{
    public int Processes { get; init; } = Callers == Callers.ThreeProcesses ? 3 : 1;

    public int MaxWaiting { get; init; } = 1000;

    /// <summary>The number of sticky keys that the calls use in turn; zero for none.</summary>
    public int Keys { get; init; }

    /// <summary>Whether the last worker is a canary.</summary>
    public bool HasCanary { get; init; }

    public bool WaitsForReady { get; init; }

    /// <summary>From a caller to a worker and back, including an agent's hub.</summary>
    public int RoundTrip { get; init; } = 4;

    /// <summary>Whether the workers don't share the memory budget of the test's process.</summary>
    public bool HasOwnBudgets { get; init; }

    public int Seed { get; init; } = 1;

    public int TotalSlots => Workers * Slots;

    /// <summary>An address leads to one worker, so that worker gets all slots.</summary>
    public static FarmOptions For(TargetKind target, int workers, int slots, Callers callers = Callers.OneProcess) =>
        target == TargetKind.Address ? new(target, 1, workers * slots, callers) : new(target, workers, slots, callers);
}
