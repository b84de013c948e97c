using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Paths;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Bottlenecks;

/// <summary>The command <c>bottlenecks</c>: how each algorithm of the ngtcp2 engine treats a line that it shares with TCP.</summary>
internal static class BottlenecksCommand
{
    // What a sender may do to a shared line, in percent: decision 40.
    private const double MostLost = 10;
    private const double LeastTcpShare = 15;

    // The sum of the rates that one core simulates while it's mostly idle. A late packet would change the result.
    private const int MegabitsPerCore = 150;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var options = BottleneckOptions.Parse(arguments);
        if (!NetworkNamespace.IsInside)
        {
            return await NetworkNamespace.TryRunAsync(["bottlenecks", .. arguments])
                ?? throw new UsageException("bottlenecks needs Linux, unshare and ip");
        }

        Console.WriteLine($"libngtcp2 {Ngtcp2Transport.LibraryVersion}. Percent of our packets lost, of TCP's, and TCP's share.");
        Console.WriteLine($"A * marks {MostLost} % or more lost, or less than {LeastTcpShare} % for TCP.");
        Console.WriteLine(string.Concat(options.Controls.Select(static control => $"{control,-18}")));
        List<BottleneckResult[]> rows = [];
        foreach (var batch in Batch(options))
        {
            var results = await Task.WhenAll(batch.Select((work, index) => RunCaseAsync(work, index, options)));
            foreach (var (work, row) in batch.Zip(results))
            {
                Console.WriteLine($"{string.Concat(row.Select(Format))}{work}");
                rows.Add(row);
            }
        }

        foreach (var (column, control) in options.Controls.Index())
        {
            var results = rows.Select(row => row[column]).ToList();
            Console.WriteLine(
                $"{control}: {results.Count(IsHarmful)} of {rows.Count} marked; at worst {results.Max(static r => r.Lost):0} % "
                + $"lost, and {results.Min(static r => r.TcpShare):0} % for TCP.");
        }

        return 0;
    }

    // The algorithms run at the same time, so that a busy machine affects them alike.
    private static Task<BottleneckResult[]> RunCaseAsync(BottleneckCase work, int index, BottleneckOptions options) =>
        Task.WhenAll(options.Controls.Select((control, column) =>
            BottleneckRun.RunAsync(work, control, (index * options.Controls.Count) + column, options.Duration)));

    private static IEnumerable<List<BottleneckCase>> Batch(BottleneckOptions options)
    {
        var megabits = MegabitsPerCore * Environment.ProcessorCount / options.Controls.Count;
        List<BottleneckCase> batch = [];
        foreach (var work in options.Cases.OrderBy(static c => c.Path.MegabitsPerSecond))
        {
            var isTooFast = batch.Append(work).Sum(static c => c.Path.MegabitsPerSecond) > megabits;
            var isFull = isTooFast || batch.Count == SimulatedPath.MaxPaths / options.Controls.Count;
            if (isFull && batch.Count > 0)
            {
                yield return batch;
                batch = [];
            }

            batch.Add(work);
        }

        yield return batch;
    }

    private static bool IsHarmful(BottleneckResult result) => result.Lost >= MostLost || result.TcpShare < LeastTcpShare;

    private static string Format(BottleneckResult result) =>
        $"{result.Lost,4:0.0} {result.TcpLost,4:0.0} {result.TcpShare,3:0} {(IsHarmful(result) ? '*' : ' ')} | ";
}
