using Microsoft.Extensions.Logging;

namespace RpcNet.Diagnostics;

/// <summary>Logs which methods hold up a drain. The process may be killed before the drain's timeout, so it logs early.</summary>
internal static partial class DrainNotice
{
    private const int ShownMethods = 10;

    /// <summary>Ordinary calls have ended by then, and most of the 10 s of "docker stop" are left.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(2);

    /// <summary>Logs at most once. Dispose the timer when the drain ends.</summary>
    /// <param name="count">Returns the number of running calls of each method.</param>
    /// <param name="timeout">The drain's timeout.</param>
    public static ITimer Schedule(
        Func<IEnumerable<(string Method, int Calls)>> count, TimeSpan timeout, TimeProvider time, ILogger logger) =>
        time.CreateTimer(_ => Write(count(), timeout, logger), state: null, ChooseDelay(timeout), Timeout.InfiniteTimeSpan);

    private static TimeSpan ChooseDelay(TimeSpan timeout)
    {
        if (timeout == TimeSpan.Zero)
        {
            // Such a drain waits for nothing.
            return Timeout.InfiniteTimeSpan;
        }

        if (timeout != Timeout.InfiniteTimeSpan && timeout / 2 < Delay)
        {
            return timeout / 2;
        }

        return Delay;
    }

    private static void Write(IEnumerable<(string Method, int Calls)> counts, TimeSpan timeout, ILogger logger)
    {
        var running = counts.Where(static c => c.Calls > 0).OrderByDescending(static c => c.Calls).ToList();
        if (running.Count == 0)
        {
            return;
        }

        var methods = string.Join(", ", running.Take(ShownMethods).Select(static c => $"{c.Method} ({c.Calls})"));
        if (running.Count > ShownMethods)
        {
            methods += $" and {running.Count - ShownMethods} more";
        }

        try
        {
            LogDrainWaiting(logger, timeout, methods);
        }
        catch (Exception)
        {
            // A log provider may be closing. On a timer's thread, its exception would end the process.
        }
    }

    [LoggerMessage(1141, LogLevel.Warning, "The stop is waiting up to {DrainTimeout} for calls of {Methods}. "
        + "End endless streams when IHostApplicationLifetime.ApplicationStopping is cancelled, or lower the setting Server:DrainTimeout")]
    private static partial void LogDrainWaiting(ILogger logger, TimeSpan drainTimeout, string methods);
}
