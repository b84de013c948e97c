using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>A fixed amount of work for the processor. Unlike spinning on a clock, it takes longer on a shared core.</summary>
internal static class Computation
{
    private const int TrialSteps = 100_000;

    /// <summary>The steps that take 5 ms on a free core. The fastest of many short trials wasn't interrupted.</summary>
    public static Lazy<int> StepsOfCall { get; } =
        new(static () => (int)(TrialSteps * 5 / Enumerable.Range(0, 500).Min(static _ => MeasureTrialMs())));

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    public static long Run(long steps)
    {
        var state = 1L;
        for (var i = 0L; i < steps; i++)
        {
            state ^= state << 13;
            state ^= state >>> 7;
            state ^= state << 17;
        }

        return state;
    }

    private static double MeasureTrialMs()
    {
        var started = Stopwatch.GetTimestamp();
        Run(TrialSteps);
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }
}
