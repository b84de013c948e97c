using System.Globalization;
using RpcNet.Hosting;

namespace RpcNet.SmallContainer;

/// <summary>The process of one load. It prints a line when it has connected, and then reads the time of the start.</summary>
internal static class Client
{
    public static async Task<LoadResult> RunAsync(Workload workload, Load load, string address, string webPort)
    {
        List<ITransfers> clients = [];
        while (clients.Count < load.Clients)
        {
            var channel = await RpcClient.ConnectAsync(address, options =>
            {
                options.DefaultTimeout = TimeSpan.FromSeconds(load.DeadlineSeconds);
                if (load.HasFilter)
                {
                    options.AddFilter(new ReadingFilter());
                }
            });
            clients.Add(channel.CreateClient<ITransfers>());
        }

        Console.WriteLine("Connected");
        var zero = new DateTime(long.Parse(Console.ReadLine()!, CultureInfo.InvariantCulture), DateTimeKind.Utc);
        var stall = zero.AddSeconds(workload.StallAt);
        var pause = new Pause(TimeSpan.FromSeconds(load.WaitSeconds), stall, stall.AddSeconds(workload.StallSeconds));
        using var web = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://127.0.0.1:{webPort}") };
        var calls = new Calls(load, pause, web);
        var start = zero.AddSeconds(load.StartAt);
        List<Task<string>> running = [];
        for (var i = 0; i < load.Calls; i++)
        {
            await Pause.UntilAsync(start.AddSeconds(load.PerSecond == 0 ? 0 : (double)i / load.PerSecond));
            running.Add(calls.MakeAsync(clients[i % clients.Count]));
        }

        // A heavy caller's small calls of another method must work throughout.
        var all = Task.WhenAll(running);
        while (await Task.WhenAny(all, Task.Delay(500)) != all)
        {
            await clients[0].ReportAsync();
        }

        var outcomes = (await all).CountBy(static outcome => outcome).ToDictionary();
        return new LoadResult(outcomes, Math.Round((DateTime.UtcNow - start).TotalSeconds, 2), MemoryReport.Create());
    }

    private sealed class ReadingFilter : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            GC.KeepAlive(context.Request);
            return next(context);
        }
    }
}
