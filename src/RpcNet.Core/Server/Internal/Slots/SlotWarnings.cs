using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>Logs full queues, and calls that wait for a slot that their own caller may hold.</summary>
internal sealed partial class SlotWarnings(long serverId, TimeProvider time, ILogger logger)
{
    private readonly LogLimiter _fullLog = LogLimiter.ForCalls(time);
    private readonly LogLimiter _nestedLog = LogLimiter.ForCalls(time);

    /// <summary>Notes the limit in the call, whose handler passes it on with its own calls.</summary>
    public void OnStarted(SlotQueue queue, IncomingCall call)
    {
        var names = NamesOf(queue, call);
        ref var state = ref call.Admission;
        state.HeldLimits = state.HeldLimits is { } held ? [.. names.Union(held).Take(NumberList.MaxCount)] : names;
    }

    public void OnWaiting(SlotQueue queue, IncomingCall call)
    {
        if (call.Admission.HeldLimits?.Intersect(NamesOf(queue, call)).Any() == true && _nestedLog.ShouldLog(out var suppressed))
        {
            LogNestedWait(logger, call.Method.Descriptor.FullName, queue.Name, queue.Slots, suppressed);
        }
    }

    public void OnRefused(SlotQueue queue) =>
        _fullLog.Log(suppressed => LogQueueFull(logger, queue.Name, queue.Slots, queue.MaxWaiting, suppressed + 1));

    /// <summary>One number names this very queue. The other names the same limit at all workers of the service.</summary>
    private long[] NamesOf(SlotQueue queue, IncomingCall call)
    {
        long name = SlotSettings.HashOf(queue.Name);
        return [name ^ serverId, (name << 32) | SlotSettings.HashOf(call.Method.Descriptor.ServiceName)];
    }

    [LoggerMessage(1131, LogLevel.Warning,
        "{Limit} refuses calls because its queue is full (MaxCalls: {MaxCalls}, MaxWaiting: {MaxWaiting}; "
        + "{Count} since the last message)")]
    private static partial void LogQueueFull(ILogger logger, string limit, int maxCalls, int maxWaiting, long count);

    [LoggerMessage(1132, LogLevel.Warning,
        "A call of {Method} waits for a concurrency limit ({Limit}, MaxCalls: {MaxCalls}), but comes from a handler that "
        + "holds a slot of that limit. This can deadlock. Give the inner call its own limit "
        + "({Suppressed} similar messages suppressed)")]
    private static partial void LogNestedWait(ILogger logger, string method, string limit, int maxCalls, long suppressed);
}
