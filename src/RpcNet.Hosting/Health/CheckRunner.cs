using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Health;

/// <summary>Runs one health check at the times at which .NET would run it for a publisher.</summary>
/// <remarks>See docs/decisions/0064-servers-state-their-health.md.</remarks>
internal sealed class CheckRunner(
    HealthCheckRegistration check, HealthCheckService service, HealthCheckPublisherOptions options, TimeProvider time, ILogger logger)
{
    private Task<HealthReport>? _run;

    /// <summary>Reports after each run whether the check counts as failing. It ends with an OperationCanceledException.</summary>
    public async Task RunAsync(Func<bool, Task> report, CancellationToken stoppingToken)
    {
        var history = new CheckHistory();
        await Task.Delay(check.Delay ?? options.Delay, time, stoppingToken).ConfigureAwait(false);

        // For .NET's timers, a period of zero means that they fire once.
        var period = check.Period ?? options.Period;
        using var timer = new PeriodicTimer(period.TotalMilliseconds < 1 ? Timeout.InfiniteTimeSpan : period, time);
        do
        {
            history.Add(await FailsAsync(stoppingToken).ConfigureAwait(false));
            await report(history.IsFailing).ConfigureAwait(false);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
    }

    /// <summary>A check that gives no result in time hasn't failed, so an earlier failure can't last forever.</summary>
    private async Task<bool> FailsAsync(CancellationToken stoppingToken)
    {
        if (_run is { IsCompleted: false })
        {
            // The check ignores its token. Each further run could block another thread.
            return false;
        }

        using var timeout = new CancellationTokenSource(options.Timeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stoppingToken);
        try
        {
            _run = service.CheckHealthAsync(c => c == check && options.Predicate?.Invoke(c) != false, ended.Token);
            var report = await _run.WaitAsync(ended.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return report.Status == HealthStatus.Unhealthy;
        }
        catch (Exception e)
        {
            stoppingToken.ThrowIfCancellationRequested();
            if (timeout.IsCancellationRequested)
            {
                HealthLog.CheckTimedOut(logger, check.Name, options.Timeout);
                return false;
            }

            // .NET doesn't catch what a check's constructor throws, such as a client that can't connect.
            HealthLog.CheckNotRun(logger, check.Name, e);
            return check.FailureStatus == HealthStatus.Unhealthy;
        }
    }
}
