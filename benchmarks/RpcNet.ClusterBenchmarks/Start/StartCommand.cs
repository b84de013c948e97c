using System.Globalization;

namespace RpcNet.ClusterBenchmarks.Start;

/// <summary>The start of a host, and idle members.</summary>
internal static class StartCommand
{
    public static async Task<int> RunAsync(string[] args)
    {
        switch (args)
        {
            case ["run", "host"]:
                await Applications.RunEmptyHostAsync();
                return 0;
            case ["run", "call"]:
                await Applications.CallAddressAsync();
                return 0;
            case ["run", "member"]:
                await Applications.CallClusterAsync();
                return 0;
            case ["run", "join", var count]:
                await Applications.JoinAsync(int.Parse(count, CultureInfo.InvariantCulture));
                return 0;
            case [] or ["first-call"] or ["cluster"]:
                using (var measurements = new Measurements())
                {
                    await (args is ["cluster"] ? Task.CompletedTask : measurements.MeasureFirstCallsAsync());
                    await (args is ["first-call"] ? Task.CompletedTask : measurements.MeasureClusterAsync());
                }

                return 0;
            default:
                Console.WriteLine("""
                    Measures what starting and idling cost. Without an argument, it does both of these:

                    first-call   the processor time from the start of a process to its first answered call
                    cluster      how long 16 members that start at once take to see each other, and what an idle member uses
                    """);
                return args is ["--help" or "-h"] ? 0 : 2;
        }
    }
}
