using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Hosting;

namespace RpcNet.ClusterBenchmarks.Agents;

/// <summary>Calls that a member relays to an agent, and idle agents.</summary>
internal static class AgentsCommand
{
    public static async Task<int> RunAsync(string[] args)
    {
        const int IdleAgents = 2000;

        if (args is ["child", var role, var home, var childEngine, var seed])
        {
            var roles = new Roles(home, childEngine, seed);
            var host = await (role is "hub" or "worker" ? roles.StartMemberAsync(role) : roles.StartAgentAsync(role));
            for (var i = 1; role == "idle" && i < IdleAgents; i++)
            {
                await roles.StartAgentAsync($"idle-{i}");
            }

            Console.WriteLine(host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint);
            Console.In.ReadToEnd();
            GC.KeepAlive(roles);
            return 0;
        }

        if (args is not ["calls" or "idle", "Ngtcp2" or "Tcp" or "SystemNetQuic"])
        {
            Console.Error.WriteLine("""
                usage: agents calls|idle Ngtcp2|Tcp|SystemNetQuic
                  calls   processor time of all processes for a direct call and for a relayed one, in alternating windows
                  idle    what 2,000 idle agents cost their member
                """);
            return 2;
        }

        var folder = Directory.CreateTempSubdirectory().FullName;
        var children = new List<Process>();
        var hub = "";
        try
        {
            ClusterAuthority.Create(folder).Dispose();
            hub = await StartAsync("hub");
            using var caller = await new Roles(folder, args[1], hub).StartMemberAsync("caller");
            var channels = caller.Services.GetRequiredService<IRpcChannelFactory>();
            await (args[0] == "calls" ? CompareCallsAsync(channels) : HoldIdleAsync(channels));
            return 0;
        }
        finally
        {
            children.ForEach(static child => child.Kill());
            Directory.Delete(folder, recursive: true);
        }

        async Task<string> StartAsync(string name)
        {
            var start = new ProcessStartInfo(Environment.ProcessPath!, ["agents", "child", name, folder, args[1], hub])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            };
            children.Add(Process.Start(start)!);
            return await children[^1].StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException($"The process '{name}' has ended.");
        }

        async Task CompareCallsAsync(IRpcChannelFactory channels)
        {
            await using var direct = channels.Create(await StartAsync("worker"));
            await StartAsync("agent");
            await using var relayed = channels.Create("agents:");
            await relayed.ConnectAsync(waitForReady: true);
            foreach (var (inFlight, bytes) in new[] { (64, 100), (8, 100), (1, 100), (8, 64 << 10) })
            {
                // The first rounds warm up.
                var rounds = new List<(double Direct, double Relayed)>();
                for (var i = 0; i < (inFlight == 64 ? 11 : 7); i++)
                {
                    var first = await MeasureAsync(direct.CreateClient<IEcho>(), inFlight, new byte[bytes]);
                    rounds.Add((first, await MeasureAsync(relayed.CreateClient<IEcho>(), inFlight, new byte[bytes])));
                }

                var median = rounds[^5..].OrderBy(static r => r.Relayed / r.Direct).ElementAt(2);
                Console.WriteLine($"{inFlight} in flight, {bytes} bytes: direct {median.Direct:0.0} µs, relayed {median.Relayed:0.0} µs, "
                    + $"ratio {median.Relayed / median.Direct:0.00}");
            }
        }

        async Task<double> MeasureAsync(IEcho client, int inFlight, byte[] data)
        {
            var before = ReadMicroseconds();
            var window = Stopwatch.StartNew();
            var calls = await Task.WhenAll(Enumerable.Range(0, inFlight).Select(async _ =>
            {
                var count = 0;
                for (; window.Elapsed.TotalSeconds < 1; count++)
                {
                    await client.EchoAsync(data);
                }

                return count;
            }));
            return (ReadMicroseconds() - before) / calls.Sum();

            double ReadMicroseconds() =>
                Environment.CpuUsage.TotalTime.TotalMicroseconds + children.Sum(static c => c.TotalProcessorTime.TotalMicroseconds);
        }

        async Task HoldIdleAsync(IRpcChannelFactory channels)
        {
            await ReportAsync("no agents");
            await StartAsync("idle");
            await using var all = channels.Create("agents:");
            await all.ConnectAsync(waitForReady: true);
            await Task.Delay(TimeSpan.FromSeconds(10));
            await ReportAsync($"{all.Endpoints.Count(static e => e.State == RpcEndpointState.Ready)} idle agents");
            var outcomes = await all.CallAllAsync<IEcho, byte[]>(static (echo, _) => echo.EchoAsync([]));
            Console.WriteLine(outcomes.FirstOrDefault(static o => !o.Succeeded)?.Fault?.Message ?? "All agents have answered.");
            await ReportAsync($"another member connected to {outcomes.Count(static o => o.Succeeded)} agents");
        }

        async Task ReportAsync(string state)
        {
            var member = children[0];
            var before = member.TotalProcessorTime;
            await Task.Delay(TimeSpan.FromSeconds(10));
            member.Refresh();
            Console.WriteLine(
                $"{state}: {member.WorkingSet64 >> 20} MiB, {(member.TotalProcessorTime - before).TotalSeconds * 10:0.0} % of a core");
        }
    }
}
