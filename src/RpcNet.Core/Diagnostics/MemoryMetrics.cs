using System.Runtime.CompilerServices;
using RpcNet.Memory;

namespace RpcNet.Diagnostics;

/// <summary>Metrics of the memory budgets that servers and channels use. A process normally has one.</summary>
internal static class MemoryMetrics
{
    private static readonly ConditionalWeakTable<MemoryBudget, object?> s_budgets = [];

    static MemoryMetrics()
    {
        RpcTelemetry.Meter.CreateObservableUpDownCounter(
            "rpcnet.memory.usage", static () => s_budgets.Sum(static b => b.Key.Used), "By", "Memory that RpcNet holds for calls.");
        RpcTelemetry.Meter.CreateObservableUpDownCounter(
            "rpcnet.memory.limit", static () => s_budgets.Sum(static b => b.Key.Limit), "By", "RpcNet's memory budget.");
    }

    public static void Add(MemoryBudget budget) => s_budgets.TryAdd(budget, null);
}
