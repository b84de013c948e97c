using System.Diagnostics;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Slots;

/// <summary>The command <c>slots</c>: what <c>[RpcConcurrencyLimit]</c> costs, beside a semaphore.</summary>
internal sealed class SlotsCommand(string certificates)
{
    private const int Workers = 3;

    // More than all slots, so that the code for waiting gets compiled too.
    private const int WarmUpCallers = 32;

    // Percent of a core. Four idle members use less than half as much.
    private const double QuietCpu = 20;

    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan QueueLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WaitingTime = TimeSpan.FromSeconds(1);

    private bool _hasFailed;

    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not ([] or ["waiting" or "rates"]))
        {
            throw new UsageException($"'{string.Join(' ', arguments)}' isn't a part of slots; try --help");
        }

        if (Ngtcp2Transport.UnsupportedReason is { } reason)
        {
            throw new UsageException($"slots needs the ngtcp2 engine: {reason}");
        }

        var certificates = Directory.CreateTempSubdirectory("rpcnet-slots-");
        try
        {
            var command = new SlotsCommand(certificates.FullName);
            if (arguments is not ["rates"])
            {
                await command.CompareWaitingAsync();
            }

            if (arguments is not ["waiting"])
            {
                await command.CompareRatesAsync();
            }

            return command._hasFailed ? 1 : 0;
        }
        finally
        {
            certificates.Delete(recursive: true);
        }
    }

    private async Task CompareWaitingAsync()
    {
        Console.WriteLine($"""
            Calls that wait for {Workers} workers with {Jobs.Slots} slots each.
            SlotsWithKeys has a CallerKey for each call.
            Queuing ends when all processes are quiet. Bytes are managed memory for each call. CPU is % of a core.
                                      queue        bytes     CPU while waiting  work off
             calls limit                  s   client  workers   client workers         s
            """);
        foreach (var limit in (JobLimit[])[JobLimit.ClientSemaphore, JobLimit.Slots, JobLimit.SlotsWithKeys])
        {
            // New processes and one baseline, so that pools and tables that have grown don't hide memory.
            await DeployAsync(Workers, async deployment =>
            {
                await deployment.RunClosedLoopAsync(new JobOrder(limit, WarmUpCallers, Milliseconds: 1));
                var empty = await deployment.ReadAsync(LineProtocol.Collect);
                await MeasureWaitingAsync(deployment, limit, 1_000, empty);
                await MeasureWaitingAsync(deployment, limit, 10_000, empty);
            });
        }
    }

    private async Task MeasureWaitingAsync(JobDeployment deployment, JobLimit limit, int waiting, JobReading empty)
    {
        Console.Write($"{waiting,6} {limit,-17}");
        var calls = waiting + (Workers * Jobs.Slots);
        var queued = await QueueAsync(deployment, limit, calls);
        Console.Write($"{(queued < QueueLimit ? $"{queued.TotalSeconds:0.00}" : $">{QueueLimit.TotalSeconds}"),7}");

        var cpu = await MeasureCpuAsync(deployment, WaitingTime);
        var full = await deployment.ReadAsync(LineProtocol.Collect);
        Console.Write($"{(full.Client.HeapBytes - empty.Client.HeapBytes) / waiting,9}");
        Console.Write($"{(full.Workers.HeapBytes - empty.Workers.HeapBytes) / waiting,9}");
        Console.Write($"{cpu.Client,9:0.0}{cpu.Workers,8:0.0}");

        var result = await deployment.ReleaseAsync();
        Console.WriteLine($"{result.Seconds,10:0.00}");
        ReportErrors(result);
        if (result.Answered + result.Failed < calls)
        {
            throw new ChildFailedException($"Calls left at the time limit: {calls - result.Answered - result.Failed}");
        }
    }

    // No public API says when a call has its place in a queue, so this waits until the processes have nothing to do.
    private static async Task<TimeSpan> QueueAsync(JobDeployment deployment, JobLimit limit, int calls)
    {
        var clock = Stopwatch.StartNew();
        await deployment.HoldAsync(limit, calls);
        while (true)
        {
            var elapsed = clock.Elapsed;
            var cpu = await MeasureCpuAsync(deployment, QuietTime);
            if (cpu.Client + cpu.Workers < QuietCpu || elapsed >= QueueLimit)
            {
                return elapsed;
            }
        }
    }

    private static async Task<(double Client, double Workers)> MeasureCpuAsync(JobDeployment deployment, TimeSpan time)
    {
        var before = await deployment.ReadAsync(LineProtocol.Meter);
        var clock = Stopwatch.StartNew();
        await Task.Delay(time);
        var after = await deployment.ReadAsync(LineProtocol.Meter);
        var toPercent = 100 / clock.Elapsed.TotalSeconds;
        return (
            (after.Client.CpuSeconds - before.Client.CpuSeconds) * toPercent,
            (after.Workers.CpuSeconds - before.Workers.CpuSeconds) * toPercent);
    }

    private async Task CompareRatesAsync()
    {
        Console.WriteLine($"""
            Calls a second with {Jobs.Slots} slots for each worker, beside a semaphore in the handler.
            A job of 0 ms only yields.
            workers  job ms  callers    slots  semaphore  ratio
            """);
        foreach (var workers in (int[])[1, Workers])
        {
            await DeployAsync(workers, deployment => MeasureRatesAsync(deployment, workers));
        }
    }

    private async Task MeasureRatesAsync(JobDeployment deployment, int workers)
    {
        await deployment.RunClosedLoopAsync(new JobOrder(JobLimit.Slots, WarmUpCallers, Milliseconds: 1));
        foreach (var milliseconds in (int[])[0, 2])
        {
            foreach (var callers in (int[])[64, 512])
            {
                var order = new JobOrder(JobLimit.Slots, callers, milliseconds);
                var peer = await deployment.RunClosedLoopAsync(order with { Limit = JobLimit.HandlerSemaphore });
                var slots = await deployment.RunClosedLoopAsync(order);
                Console.Write($"{workers,7}{milliseconds,8}{callers,9}");
                Console.WriteLine($"{slots.Rate,9:0}{peer.Rate,11:0}{slots.Rate / peer.Rate,7:0.00}");
                ReportErrors(slots);
                ReportErrors(peer);
            }
        }
    }

    private async Task DeployAsync(int workers, Func<JobDeployment, Task> measure)
    {
        await using var deployment = new JobDeployment(certificates);
        try
        {
            await deployment.StartAsync(workers);
            await measure(deployment);
        }
        catch (Exception e) when (e is ChildFailedException or IOException)
        {
            Fail(e.Message);
        }
    }

    private void ReportErrors(JobResult result)
    {
        if (result.Failed > 0)
        {
            Fail($"Failed calls: {result.Failed}. {result.FirstError}");
        }
    }

    private void Fail(string reason)
    {
        _hasFailed = true;
        Console.WriteLine($"       {reason}");
    }
}
