using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Children;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>The main loop of the process on a host. Its first command is a <see cref="HostPlan"/>.</summary>
internal static class OutageProcess
{
    public const string Command = "outage-host";

    private const int MaxStarts = 4;

    public static async Task<int> RunAsync()
    {
        var plan = LineProtocol.Parse<HostPlan>(LineProtocol.Split(Console.In.ReadLine() ?? "").Json);
        var program = OutageSystem.Find(plan.System).Create(plan);
        if (plan.Number < 0)
        {
            await CallAsync(program, plan);
        }
        else
        {
            await ServeAsync(program, plan);
        }

        return 0;
    }

    private static async Task ServeAsync(IOutageProgram program, HostPlan plan)
    {
        ReadCommands(static _ => { });
        var ownData = new byte[plan.OwnMebibytes << 20];
        Array.Fill(ownData, (byte)1);
        using var host = program.CreateServer();
        await host.StartAsync();
        LineProtocol.Send(LineProtocol.Ready, "");
        await host.WaitForShutdownAsync();
        GC.KeepAlive(ownData);
    }

    private static async Task CallAsync(IOutageProgram program, HostPlan plan)
    {
        var orders = Channel.CreateUnbounded<string>();
        ReadCommands(line => orders.Writer.TryWrite(line));
        await using var calls = await ConnectAsync(program, plan);
        var load = new OutageLoad(calls);
        var scripts = new ScriptRunner(calls, plan);
        LineProtocol.Send(LineProtocol.Ready, calls.Protocols);
        await foreach (var order in orders.Reader.ReadAllAsync())
        {
            var (word, json) = LineProtocol.Split(order);
            var running = word == LineProtocol.Script
                ? scripts.RunAsync(LineProtocol.Parse<CallerScript>(json))
                : load.RunAsync(LineProtocol.Parse<TimeSpan>(json));
            LineProtocol.Send(LineProtocol.Measured, await running);
        }
    }

    // While many processes compile code at once, TCP can win the race against QUIC. A second caller in this process is warm.
    private static async Task<IOutageCalls> ConnectAsync(IOutageProgram program, HostPlan plan)
    {
        for (var start = 1; ; start++)
        {
            var calls = await program.StartCallerAsync();
            await new OutageLoad(calls).WaitForServersAsync(plan.Servers.Length);
            if (!calls.HasFallenBack || start == MaxStarts)
            {
                return calls;
            }

            await calls.DisposeAsync();
        }
    }

    // The end of the input ends the process at once, because a host would wait for peers that are gone.
    private static void ReadCommands(Action<string> onCommand)
    {
        new Thread(Read) { IsBackground = true }.Start();

        void Read()
        {
            while (Console.In.ReadLine() is { } line)
            {
                onCommand(line);
            }

            Environment.Exit(0);
        }
    }
}
