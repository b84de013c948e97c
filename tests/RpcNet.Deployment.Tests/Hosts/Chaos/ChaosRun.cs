using System.Text.Json;
using RpcNet.Chaos.Node;
using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts.Chaos;

internal enum Fault
{
    ResetAtClient,
    ResetAtServer,
    ForgetFlows,
    RestartProxy,
    ReloadProxy,
    FreezeClient,
    FreezeServer,
    KillServer,
}

/// <summary>Applies faults one at a time while the client calls the server, and then checks what both have printed.</summary>
internal sealed class ChaosRun(HostNetwork network, ChaosNode client, ChaosNode server, ReverseProxy? proxy, Random random)
{
    private const int ShownFailures = 40;
    private static readonly TimeSpan ProxyDowntime = TimeSpan.FromMilliseconds(300);

    // Longer than the calls' deadline, and than the PauseTimeout that ends a connection to a vanished peer.
    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(50);

    private readonly List<AppliedFault> _faults = [];
    private readonly long _start = Environment.TickCount64;
    private readonly DateTime _startInLogs = DateTime.Now;

    public async Task RunAsync(IEnumerable<Fault> faults)
    {
        await network.RestartFirewallAsync(client.Host);
        await server.StartAsync();
        await client.StartAsync();
        await client.Process.ExpectAsync("call {", Eventually.Limit);
        await WaitSecondsAsync(2, 3);
        var clientAtStart = await client.CountResourcesAsync();
        var serverAtStart = await server.CountResourcesAsync();

        foreach (var fault in faults)
        {
            var start = Environment.TickCount64;
            await ApplyAsync(fault);
            _faults.Add(new AppliedFault(fault, start, Environment.TickCount64));
            await WaitSecondsAsync(3, 5);
        }

        await client.Process.Input.WriteLineAsync("stop");
        await client.Process.ExpectAsync(static line => line == "done", "that its calls have ended", EndLimit);
        CheckCalls();
        await Eventually.NothingMissing(
            async () => await server.FindLeakAsync(serverAtStart) ?? await client.FindLeakAsync(clientAtStart), EndLimit);
    }

    private async Task ApplyAsync(Fault fault)
    {
        switch (fault)
        {
            case Fault.ResetAtClient:
                await client.ResetConnectionsAsync();
                break;
            case Fault.ResetAtServer:
                await server.ResetConnectionsAsync();
                break;
            case Fault.ForgetFlows:
                await network.RestartFirewallAsync(client.Host);
                break;
            case Fault.RestartProxy:
                await proxy!.KillAsync();
                await Task.Delay(ProxyDowntime);
                await proxy.StartAsync();
                break;
            case Fault.ReloadProxy:
                await proxy!.ReloadAsync();
                break;
            case Fault.FreezeClient or Fault.FreezeServer:
                var frozen = fault == Fault.FreezeClient ? client : server;
                frozen.Process.Signal(ProcessSignal.Stop);
                await WaitSecondsAsync(2, 5);
                frozen.Process.Signal(ProcessSignal.Continue);
                break;
            case Fault.KillServer:
                await server.Process.KillAsync();
                await server.StartAsync();

                // Until the client has reached the new process, it may still send calls to the killed process.
                await server.Process.ExpectAsync("began ", Eventually.Limit);
                break;
        }
    }

    private Task WaitSecondsAsync(int least, int most) => Task.Delay(random.Next(least * 1000, most * 1000));

    private void CheckCalls()
    {
        var calls = client.Read("call").Select(static line => JsonSerializer.Deserialize<Call>(line)!).ToList();
        var runs = server.Read("began").CountBy(int.Parse).ToDictionary();
        var answered = calls.FindAll(static call => call.Failure is null);
        var kills = _faults.FindAll(static applied => applied.Fault == Fault.KillServer);
        var failed = calls.FindAll(call => call.Failure is not null && !kills.Exists(kill => kill.Overlaps(call)));
        List<string> problems =
        [
            .. client.Read("wrong").Concat(server.Read("wrong")).Select(static line => $"Call {line}."),
            .. runs.Where(static run => run.Value > 1).Select(static run => $"Call {run.Key} ran {run.Value} times."),
            .. answered.Where(call => call.Kind != CallKind.Read && !runs.ContainsKey(call.Id))
                .Select(static call => $"Call {call.Id} was answered, but didn't run."),
            .. failed.OrderBy(static call => call.Start).Take(ShownFailures)
                .Select(call => $"{Format(call.Start, call.End)} {call.Kind} {call.Id}: {call.Failure}"),
        ];
        List<string> report =
        [
            $"Of {calls.Count} calls, {answered.Count} were answered, and {failed.Count} failed while both processes lived.",
            $"In the logs, the run began at {_startInLogs:HH:mm:ss.fff}.",
        ];
        foreach (var applied in _faults)
        {
            var met = calls.FindAll(applied.Overlaps);
            var failures = met.Count(static call => call.Failure is not null);
            report.Add($"{Format(applied.Start, applied.End)} {applied.Fault}, during {met.Count} calls ({failures} failed)");

            // A fault proves little unless it meets calls that can't be sent again.
            var hasLongCall = met.Exists(static call => call.Kind == CallKind.SlowWrite);
            var hasStream = met.Exists(static call => call.Kind is CallKind.Download or CallKind.Upload or CallKind.Echo);
            if (!hasLongCall || !hasStream)
            {
                problems.Add($"{Format(applied.Start, applied.End)} a long call and a stream should have been running.");
            }
        }

        Assert.True(problems.Count == 0, string.Join('\n', [.. report, .. problems]));
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', report));
    }

    private string Format(long start, long end) => $"{(start - _start) / 1000.0:f2} to {(end - _start) / 1000.0:f2} s:";

    private sealed record AppliedFault(Fault Fault, long Start, long End)
    {
        public bool Overlaps(Call call) => call.Start <= End && call.End >= Start;
    }
}
