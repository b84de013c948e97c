using RpcNet.ClusterBenchmarks.Failover.Scenarios;
using RpcNet.ClusterBenchmarks.Failover.Workers;

namespace RpcNet.ClusterBenchmarks.Failover;

/// <summary>Calls while workers are killed or replaced.</summary>
internal static class FailoverCommand
{
    public static async Task<int> RunAsync(string[] args)
    {
        if (args is ["worker", .. var rest])
        {
            return await WorkerProcess.RunAsync(rest);
        }

        if (args is [] or ["--help" or "-h"])
        {
            Console.WriteLine(Settings.Usage);
            return args.Length == 0 ? 2 : 0;
        }

        try
        {
            return await Scenario.Create(Settings.Parse(args)).RunAsync();
        }
        catch (UsageException e)
        {
            Console.Error.WriteLine($"{e.Message}\n\n{Settings.Usage}");
            return 2;
        }
    }
}
