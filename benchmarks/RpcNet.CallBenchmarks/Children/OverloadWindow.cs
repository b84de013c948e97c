using System.Diagnostics;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Children;

/// <summary>Measures a server's capacity, offers several times as many calls, and then half as many.</summary>
internal sealed class OverloadWindow(LoadClient client, WorkOrder order)
{
    private const double CapacitySeconds = 2;
    private const double RecoverySeconds = 4;
    private const double GraceSeconds = 1;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    private readonly Stopwatch _clock = Stopwatch.StartNew();

    private double Now => _clock.Elapsed.TotalSeconds;

    public WindowResult Run(Action<string> boundary)
    {
        MeasureCapacity(order.RampSeconds);
        var capacity = MeasureCapacity(CapacitySeconds);
        var before = ProcessReading.Take();
        boundary(LineProtocol.Begin);
        var start = Now;
        var end = start + order.Seconds;
        var overload = Offer(order.Concurrency * capacity, start, end);
        var after = ProcessReading.Take();
        boundary(LineProtocol.Measured);
        var recovery = Offer(capacity / 2, end, end + RecoverySeconds);

        var calls = overload.GetAwaiter().GetResult();
        var later = recovery.GetAwaiter().GetResult().Where(c => c.Due >= end + GraceSeconds).ToList();
        var answers = new LatencyHistogram();
        foreach (var call in calls.Where(c => c.IsInTime && c.Ended <= end))
        {
            answers.Record((long)(call.Seconds * 1e9));
        }

        // A backlog would take the processor from the next system.
        CallAsync(Now, Patience).GetAwaiter().GetResult();
        return new WindowResult
        {
            Seconds = order.Seconds,
            Calls = answers.Count,
            Items = 0,
            P50Us = answers.PercentileMicroseconds(0.5),
            P90Us = answers.PercentileMicroseconds(0.9),
            LatePercent = 0,
            P99Us = answers.PercentileMicroseconds(0.99),
            P999Us = answers.PercentileMicroseconds(0.999),
            Errors = 0,
            Before = before,
            After = after,
            Overload = new OverloadResult(
                capacity,
                100 * answers.Count / (capacity * order.Seconds),
                100.0 * calls.Count(static c => c.IsRefused) / calls.Length,
                100.0 * later.Count(static c => !c.IsInTime) / later.Count),
        };
    }

    private double MeasureCapacity(double seconds)
    {
        var start = Now;
        var answers = 0;
        Task.WaitAll(Enumerable.Range(0, 4 * Environment.ProcessorCount).Select(async _ =>
        {
            while (Now < start + seconds)
            {
                await client.ComputeAsync(order.Steps, Patience);
                Interlocked.Increment(ref answers);
            }
        }));
        return answers / (Now - start);
    }

    /// <summary>Starts each call when it's due, however many are unanswered. Returns when the last has started.</summary>
    private Task<Outcome[]> Offer(double callsPerSecond, double start, double end)
    {
        List<Task<Outcome>> calls = [];
        for (var due = start; due < end; due += 1 / callsPerSecond)
        {
            while (Now < due)
            {
                Thread.Sleep(1);
            }

            calls.Add(CallAsync(due, Deadline));
        }

        return Task.WhenAll(calls);
    }

    private async Task<Outcome> CallAsync(double due, TimeSpan timeout)
    {
        var call = client.ComputeAsync(order.Steps, timeout);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new Outcome(due, Now, call.IsCompletedSuccessfully);
    }

    private readonly record struct Outcome(double Due, double Ended, bool IsAnswered)
    {
        public double Seconds => Ended - Due;

        public bool IsInTime => IsAnswered && Seconds <= Deadline.TotalSeconds;

        public bool IsRefused => !IsAnswered && Seconds < Deadline.TotalSeconds / 2;
    }
}
