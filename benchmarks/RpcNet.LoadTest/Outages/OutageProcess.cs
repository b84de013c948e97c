using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using RpcNet.LoadTest.Children;

namespace RpcNet.LoadTest.Outages;

/// <summary>The main loop of the process on a host. Its first command is a <see cref="HostPlan"/>.</summary>
internal static class OutageProcess
{
    public const string Command = "outage-host";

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
            await ServeAsync(program);
        }

        return 0;
    }

    private static async Task ServeAsync(IOutageProgram program)
    {
        ReadCommands(static _ => { });
        using var host = program.CreateServer();
        await host.StartAsync();
        LineProtocol.Send(LineProtocol.Ready, true);
        await host.WaitForShutdownAsync();
    }

    private static async Task CallAsync(IOutageProgram program, HostPlan plan)
    {
        var orders = Channel.CreateUnbounded<TimeSpan>();
        ReadCommands(json => orders.Writer.TryWrite(LineProtocol.Parse<TimeSpan>(json)));
        var load = new OutageLoad(await program.StartCallerAsync());
        await load.WaitForServersAsync(plan.Servers.Length);
        LineProtocol.Send(LineProtocol.Ready, true);
        await foreach (var length in orders.Reader.ReadAllAsync())
        {
            LineProtocol.Send(LineProtocol.Measured, await load.RunAsync(length));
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
                onCommand(LineProtocol.Split(line).Json);
            }

            Environment.Exit(0);
        }
    }
}
