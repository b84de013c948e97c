using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A filter as applications have them: it does something before the call and something after it.</summary>
internal sealed class TimingFilter : IRpcFilter
{
    // Shared counters would make all cores compete for one cache line.
    [ThreadStatic]
    private static long _calls;

    [ThreadStatic]
    private static long _ticks;

    public async ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
    {
        var started = Stopwatch.GetTimestamp();
        await next(context);
        _calls++;
        _ticks += Stopwatch.GetTimestamp() - started;
    }
}
