using System.Diagnostics;
using RpcNet.CallBenchmarks.Children;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>One event for one system, while the caller sends the <see cref="OutageLoad"/>.</summary>
internal sealed class OutageRun(Outage outage, OutageSystem system, string? logFolder) : IOutageRun
{
    // The JIT compiler has compiled the paths of all four kinds of calls by then.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(4);

    // The long calls and streams have begun by then.
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(2);

    // Ten times a call's work. An idle machine stays far below it.
    private static readonly TimeSpan BusyLatency = 10 * OutageWork.CallTime;

    private readonly Deployment _deployment = new(outage, system, logFolder);
    private readonly List<long> _begun = [];

    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await _deployment.StartAsync(cancellationToken);
        await RunLoadAsync(WarmUp, cancellationToken);
    }

    public async Task<OutageRow> MeasureAsync(CancellationToken cancellationToken)
    {
        _deployment.TakeBegun();
        var load = RunLoadAsync(Lead + TimeSpan.FromSeconds(outage.Seconds + outage.SecondsAfter), cancellationToken);
        await Task.Delay(Lead, cancellationToken);
        var worker = ChooseWorker();
        var disturbed = Stopwatch.GetTimestamp();
        var linkReturned = await DisturbAsync(_deployment.Servers[worker], cancellationToken);
        var calls = await load;
        _begun.AddRange(_deployment.TakeBegun());
        int[] cutOff = outage.Disturbance == Disturbance.CutCaller ? [.. Enumerable.Range(0, outage.Servers)] : [worker];
        return OutageRow.Create(outage, system, calls, _begun, linkReturned, cutOff) with
        {
            Protocols = _deployment.Protocols,
            IsMachineBusy = WasSlow(calls, disturbed),
        };
    }

    public ValueTask DisposeAsync() => _deployment.DisposeAsync();

    private static bool WasSlow(OutageCall[] calls, long disturbed)
    {
        var before = calls.Where(call => call.Ended < disturbed).ToList();
        return before.Count == 0 || before.Exists(static call => Stopwatch.GetElapsedTime(call.Due, call.Ended) > BusyLatency);
    }

    private async Task<OutageCall[]> RunLoadAsync(TimeSpan length, CancellationToken cancellationToken)
    {
        var caller = _deployment.Caller.Process;
        await caller.SendAsync(LineProtocol.Run, length);
        return await caller.ReceiveAsync<OutageCall[]>(LineProtocol.Measured, length + (2 * OutageLoad.Deadline), cancellationToken);
    }

    /// <summary>Finds the worker with the most long calls and streams, so that no system is spared by luck.</summary>
    private int ChooseWorker()
    {
        var begun = _deployment.Servers.Select(static server => server.Process.TakeAll<long>(LineProtocol.Begin)).ToList();
        _begun.AddRange(begun.SelectMany(static ids => ids));
        return begun.Index().MaxBy(static server => server.Item.Count(static id => id < 0)).Index;
    }

    /// <returns>The timestamp at which the link returned; null if it didn't.</returns>
    private async Task<long?> DisturbAsync(Machine worker, CancellationToken cancellationToken)
    {
        switch (outage.Disturbance)
        {
            case Disturbance.CutCaller:
                return await CutAsync(_deployment.Caller.Host, cancellationToken);
            case Disturbance.CutWorker:
                return await CutAsync(worker.Host, cancellationToken);
            case Disturbance.Kill:
                await worker.Process.SignalAsync("KILL");
                return null;
            case Disturbance.Terminate:
                await worker.Process.SignalAsync("TERM");
                return null;
            case Disturbance.ReplaceReplica:
                _deployment.ReplaceReplica();
                return null;
            case Disturbance.ChangeRoute:
                _deployment.Dialer.ChangeRoute();
                return null;
            default:
                await worker.Process.SignalAsync("STOP");
                return null;
        }
    }

    private async Task<long?> CutAsync(NetworkHost host, CancellationToken cancellationToken)
    {
        host.Cut(outage.Fault);
        if (outage.Seconds == 0)
        {
            return null;
        }

        await Task.Delay(TimeSpan.FromSeconds(outage.Seconds), cancellationToken);

        // Taken first, because answers can arrive before the command has ended.
        var returned = Stopwatch.GetTimestamp();
        host.Restore(outage.Fault);
        return returned;
    }
}
