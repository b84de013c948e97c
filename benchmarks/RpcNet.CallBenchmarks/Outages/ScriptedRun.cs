using System.Diagnostics;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Coordination;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>One event for one system, in which the caller makes the calls of a <see cref="CallerScript"/>.</summary>
internal sealed class ScriptedRun(Outage outage, OutageSystem system, string? logFolder) : IOutageRun
{
    // A limit of 100m in Kubernetes.
    private const double RestartProcessors = 0.1;

    // Longer than any script waits for its calls.
    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromMinutes(3);

    // The acknowledgments of the last call have been sent by then.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);

    private readonly Deployment _deployment = new(outage, system, logFolder);
    private string? _remark;

    private ChildProcess Caller => _deployment.Caller.Process;

    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await _deployment.StartAsync(cancellationToken);
        var script = outage.Disturbance == Disturbance.Restart ? CallerScript.ConnectClients : CallerScript.Write;
        var calls = await RunAsync(script, cancellationToken);
        if (calls.FirstOrDefault(static call => call.Failure is not null) is { } failed)
        {
            throw new ChildFailedException($"a call of {system.Label} failed before {outage.Name}: {failed.Failure}");
        }
    }

    public async Task<OutageRow> MeasureAsync(CancellationToken cancellationToken)
    {
        var calls = outage.Disturbance switch
        {
            Disturbance.FreezeCaller => await FreezeCallerAsync(cancellationToken),
            Disturbance.Restart => await RestartAsync(cancellationToken),
            Disturbance.LoseQuery => await LoseQueryAsync(cancellationToken),
            Disturbance.OpenStreams => await RunAsync(CallerScript.OpenStreams, cancellationToken),
            Disturbance.GrowStreams => await RunAsync(CallerScript.GrowStreams, cancellationToken),
            Disturbance.CrowdServer => await CrowdServerAsync(cancellationToken),
            _ => await RunAsync(CallerScript.Subscribe, cancellationToken),
        };
        return OutageRow.Create(outage, system, calls, _deployment.TakeBegun(), linkReturned: null, cutOff: [0]) with
        {
            Protocols = _deployment.Protocols,
            Remark = _remark,
        };
    }

    public ValueTask DisposeAsync() => _deployment.DisposeAsync();

    private static string DescribeStorm(OutageCall[] clients)
    {
        var served = clients.Where(static client => client.Failure is null).ToList();
        var limit = RestartStorm.Limit.TotalSeconds;
        var text = $"{clients.Length - served.Count} of {clients.Length} clients have no answer after {limit} s.";
        if (served.Count == 0)
        {
            return text;
        }

        var last = served.Max(static client => Stopwatch.GetElapsedTime(client.Due, client.Ended).TotalSeconds);
        return FormattableString.Invariant($"{text} The last answer came after {last:0.0} s.");
    }

    private async Task<OutageCall[]> FreezeCallerAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(SettleTime, cancellationToken);
        await Caller.SignalAsync("STOP");
        await Task.Delay(TimeSpan.FromSeconds(outage.Seconds), cancellationToken);

        // The command waits in the pipe, like the request that thaws a function.
        await Caller.SendAsync(LineProtocol.Script, CallerScript.Write);
        await Caller.SignalAsync("CONT");
        return await ReceiveAsync(cancellationToken);
    }

    private async Task<OutageCall[]> RestartAsync(CancellationToken cancellationToken)
    {
        await _deployment.RestartServerAsync(RestartProcessors, cancellationToken);
        var server = _deployment.Servers[0].Process;
        var usedAtStart = server.ProcessorTime;
        var start = Stopwatch.GetTimestamp();
        var clients = await RunAsync(CallerScript.ReconnectClients, cancellationToken);

        // On a busy machine, the server gets less than its limit, and the result says little.
        var processors = (server.ProcessorTime - usedAtStart) / Stopwatch.GetElapsedTime(start);
        var usage = FormattableString.Invariant($"The server used {processors:0.000} processors.");
        _remark = $"{DescribeStorm(clients)} {usage}";
        return clients;
    }

    private async Task<OutageCall[]> CrowdServerAsync(CancellationToken cancellationToken)
    {
        var calls = await RunAsync(CallerScript.CrowdServer, cancellationToken);
        using var server = Process.GetProcessById(_deployment.Servers[0].Process.Id);
        _remark = $"The server's peak was {server.PeakWorkingSet64 >> 20} MiB.";
        return calls;
    }

    private async Task<OutageCall[]> LoseQueryAsync(CancellationToken cancellationToken)
    {
        var calls = await RunAsync(CallerScript.WriteByName, cancellationToken);
        if (!_deployment.NameServer!.HasDropped)
        {
            throw new ChildFailedException($"the caller of {system.Label} didn't ask the benchmark's DNS server");
        }

        return calls;
    }

    private async Task<OutageCall[]> RunAsync(CallerScript script, CancellationToken cancellationToken)
    {
        await Caller.SendAsync(LineProtocol.Script, script);
        return await ReceiveAsync(cancellationToken);
    }

    private Task<OutageCall[]> ReceiveAsync(CancellationToken cancellationToken) =>
        Caller.ReceiveAsync<OutageCall[]>(LineProtocol.Measured, ScriptTimeout, cancellationToken);
}
