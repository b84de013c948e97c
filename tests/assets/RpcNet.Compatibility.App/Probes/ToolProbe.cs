using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Services;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>What scripts read from the tool: JSON and exit codes.</summary>
internal static class ToolProbe
{
    public static async Task RunAsync()
    {
        var server = await Node.StartAsync(static rpc => rpc.AddService<IAdmin, ScriptedAdmin>());
        Environment.SetEnvironmentVariable("RPCNET_CLUSTER", server.Address);
        foreach (var command in (string[])["members", "events", "top --once"])
        {
            await AddJsonAsync($"{command} --json", isFixed: static _ => true);
        }

        await AddJsonAsync("describe SERVER shop.v1.Orders --json", isFixed: static path => path is "$.methods[].name" or "$.methods[].kind");
        await AddJsonAsync("call SERVER shop.v1.Orders/Find 7", isFixed: static _ => true);
        await AddJsonAsync("call SERVER shop.v1.Orders/List {\"count\":2,\"received\":0}", isFixed: static _ => true);
        await AddJsonAsync("call SERVER shop.v1.Orders/ReadMetadata \"b\" -m a=1 -m b=2", isFixed: static _ => true);
        await AddBenchAsync(server, "Find 7");
        await AddBenchAsync(server, "Fail 5");
        foreach (var command in (string[])["doctor SERVER --json", "doctor SERVER --server-name other --json"])
        {
            // Notes come and go with the machine's load.
            var findings = (await AddExitCodeAsync(command)).Split('\n').Where(static line => !line.Contains("\"Note\"", StringComparison.Ordinal));
            Facts.AddJson("doctor --json", string.Join('\n', findings), isFixed: static path => path is "$.check" or "$.severity");
        }

        await InterruptWatchAsync();

        foreach (var status in Enum.GetValues<RpcStatusCode>().Where(static status => status != RpcStatusCode.Ok))
        {
            await AddExitCodeAsync($"call SERVER shop.v1.Orders/Fail {(int)status}");
        }

        server = await Node.StartAsync(static rpc => rpc.AddCluster().AddDirector(), "Cluster:Tags:label=one");
        await Node.StartAsync(static rpc => rpc.AddCluster(), $"Cluster:Seeds:0={server.Address}", "Cluster:Tags:role=worker");
        var target = $"director:{server.Address}?role=worker";
        await server.Connect<IOrders>(target).ClearAsync();
        var explained = await Tool.TryAsync($"call {target} shop.v1.Orders/Clear --explain --json");
        Facts.AddJson("call --explain --json", explained.Errors.Trim().Split('\n')[^1], isFixed: static _ => false);

        string[] commands =
        [
            "", "--version", "unknown", "members --unknown", "call", "call SERVER shop.v1.Orders/Find {", "call SERVER shop.v1.Orders/Unknown",
            "describe SERVER unknown", "doctor :", "completion bash", "completion unknown", "certs show missing", "certs issue early", "certs init",
            "certs revoke unknown", "members --cluster SERVER", "drain unknown --cluster SERVER", "tag one gpu --cluster SERVER",
        ];
        foreach (var command in commands)
        {
            await AddExitCodeAsync(command);
        }

        foreach (var command in (string[])["drain one", "drain one --undo", "tag one a=1 b=", "evict one"])
        {
            await AddJsonAsync($"{command} --cluster SERVER --json", isFixed: static _ => false);
        }

        async Task AddJsonAsync(string command, Func<string, bool> isFixed) => Facts.AddJson(command, await AddExitCodeAsync(command), isFixed);

        async Task<string> AddExitCodeAsync(string command)
        {
            var (code, output, _) = await Tool.TryAsync(command.Replace("SERVER", server.Address, StringComparison.Ordinal));
            Facts.Add("exit code", $"rpcnet {command} = {code}");
            return output;
        }
    }

    private static async Task AddBenchAsync(Node server, string call)
    {
        // On a busy machine, a short run may end before its first call does.
        for (var seconds = 0.125; seconds < 30; seconds *= 2)
        {
            var (code, output, _) = await Tool.TryAsync($"bench {server.Address} shop.v1.Orders/{call} -c 1 -s {seconds} --json");
            if (code == 0 || !output.Contains("\"errors\":{}", StringComparison.Ordinal))
            {
                Facts.Add("exit code", $"rpcnet bench {call} = {code}");
                Facts.AddJson("bench --json", output, isFixed: static _ => false);
                return;
            }
        }
    }

    private static async Task InterruptWatchAsync()
    {
        const string Command = "members --watch --json";
        var dependencies = Path.ChangeExtension(typeof(ToolProbe).Assembly.Location, "deps.json");
        string[] arguments = ["exec", "--depsfile", dependencies, Tool.Assembly.Location, .. Command.Split(' ')];
        using var tool = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;

        // A line for each member, and one for the member that goes.
        for (var i = 0; i <= ScriptedAdmin.MemberStates; i++)
        {
            Facts.AddJson(Command, await tool.StandardOutput.ReadLineAsync() ?? "", isFixed: static _ => true);
        }

        // The tool treats it like SIGINT, which the background jobs of a shell ignore.
        using var kill = Process.Start("bash", ["-c", $"kill -TERM {tool.Id}"]);
        await tool.WaitForExitAsync();
        Facts.Add("exit code", $"rpcnet {Command}, interrupted = {tool.ExitCode}");
    }
}
