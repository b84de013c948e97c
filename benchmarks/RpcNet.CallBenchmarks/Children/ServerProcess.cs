using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Children;

/// <summary>The main loop of a server's process.</summary>
internal static class ServerProcess
{
    public static async Task<int> RunAsync(LoadSystem system, bool isWorker, int listeners = 1)
    {
        using var identity = LoadCertificate.Create();
        var create = (isWorker ? system.CreateWorker : null) ?? system.CreateServer;
        var servers = Enumerable.Range(0, listeners).Select(_ => create()).ToList();
        foreach (var server in servers)
        {
            var port = await server.StartAsync(identity);
            LineProtocol.Send(LineProtocol.Ready, new ServerAddress(port, Convert.ToBase64String(identity.RawData)));
        }

        // A thread of its own answers at once, however busy the thread pool is.
        await Task.Factory.StartNew(Answer, TaskCreationOptions.LongRunning);
        await Task.WhenAll(servers.Select(static s => s.DisposeAsync().AsTask()));
        return 0;
    }

    /// <summary>Answers the coordinator until its input ends.</summary>
    public static void Answer()
    {
        while (Console.In.ReadLine() is { } line)
        {
            switch (LineProtocol.Split(line).Word)
            {
                case LineProtocol.Meter:
                    LineProtocol.Send(LineProtocol.Meter, ProcessReading.Take());
                    break;
                case LineProtocol.Collect:
                    LineProtocol.Send(LineProtocol.Collect, ProcessReading.TakeCollected());
                    break;
            }
        }
    }
}
