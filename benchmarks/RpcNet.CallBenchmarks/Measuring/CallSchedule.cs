using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading.Channels;

namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>
/// Makes calls due at a fixed rate, whether or not earlier ones were answered. A call that finds no idle worker waits, and the wait counts
/// as latency, so a system that stalls doesn't slow the load that measures it.
/// </summary>
internal sealed class CallSchedule
{
    // An idle worker starts its call on the schedule's thread, so that no system is charged for a thread switch of ours.
    private readonly Channel<long?> _due = Channel.CreateUnbounded<long?>(new() { AllowSynchronousContinuations = true, SingleWriter = true });

    public CallSchedule(int callsPerSecond, int workers, Func<bool> isStopped) =>
        new Thread(() => Run(callsPerSecond, workers, isStopped)) { IsBackground = true }.Start();

    /// <summary>Waits for the next call, and returns the timestamp at which it was due; null when the worker is to end.</summary>
    public ValueTask<long?> NextAsync() => _due.Reader.ReadAsync();

    private void Run(int callsPerSecond, int workers, Func<bool> isStopped)
    {
        var start = Stopwatch.GetTimestamp();
        for (var call = 1L; !isStopped(); call++)
        {
            var due = start + (call * Stopwatch.Frequency / callsPerSecond);
            while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } wait)
            {
                Sleep(wait);
            }

            _due.Writer.TryWrite(due);
        }

        for (var i = 0; i < workers; i++)
        {
            _due.Writer.TryWrite(null);
        }
    }

    // Thread.Sleep counts whole milliseconds, which is longer than a call takes.
    private static void Sleep(TimeSpan time)
    {
        if (OperatingSystem.IsWindows())
        {
            Thread.Sleep(time);
        }
        else
        {
            _ = SleepMicroseconds((uint)Math.Ceiling(time.TotalMicroseconds));
        }
    }

    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int SleepMicroseconds(uint microseconds);
}
