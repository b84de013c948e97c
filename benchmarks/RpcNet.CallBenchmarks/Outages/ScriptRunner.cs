using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>Makes the calls of each <see cref="CallerScript"/> in the caller's process.</summary>
internal sealed class ScriptRunner(IOutageCalls calls, HostPlan plan)
{
    private readonly RestartStorm _storm = new(calls, plan.Servers[0]);

    public async Task<OutageCall[]> RunAsync(CallerScript script) => script switch
    {
        CallerScript.Write => [await WriteAsync(calls)],
        CallerScript.WriteByName => [await WriteByNameAsync()],
        CallerScript.ConnectClients => await _storm.ConnectAsync(),
        CallerScript.ReconnectClients => await _storm.ReconnectAsync(),
        CallerScript.OpenStreams => await new Subscriptions(calls).OpenAtOnceAsync(10_000),
        CallerScript.GrowStreams => await new Subscriptions(calls).GrowAsync(),
        CallerScript.CrowdServer => await new Subscriptions(calls).OpenAtOnceAsync(2000),
        _ => await new Subscriptions(calls).RunAsync(),
    };

    private static Task<OutageCall> WriteAsync(IOutageCalls channel) => OutageCall.MakeAsync(
        CallKind.Write, Stopwatch.GetTimestamp(), () => channel.WriteAsync(OutageCall.NextId(), OutageLoad.Deadline));

    private async Task<OutageCall> WriteByNameAsync()
    {
        await using var channel = calls.OpenChannel(NameServer.Name);
        return await WriteAsync(channel);
    }
}
