using System.Globalization;
using System.Runtime.InteropServices;
using RpcNet.CallBenchmarks.Outages;
using RpcNet.CallBenchmarks.Reports;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>The command <c>compare</c>.</summary>
internal static class CompareCommand
{
    public static async Task<int> RunAsync(CompareOptions options)
    {
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Cancel);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Cancel);
        void Cancel(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }

        try
        {
            if (options.Outages.Count > 0)
            {
                return await CompareOutagesAsync(options, stop.Token);
            }

            return await CompareLoadAsync(options, stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            Console.Error.WriteLine("Interrupted; the children are ended.");
            return 130;
        }
    }

    /// <returns>1 if a process failed or a write ran twice. Failed calls are results.</returns>
    private static async Task<int> CompareOutagesAsync(CompareOptions options, CancellationToken cancellationToken)
    {
        IReadOnlyList<OutageRow> rows;
        try
        {
            rows = await OutageComparison.RunAsync(options, cancellationToken);
        }
        catch (Exception e) when (e is ChildFailedException or IOException)
        {
            Console.Error.WriteLine($"RpcNet.CallBenchmarks: {e.Message}");
            return 1;
        }

        Console.WriteLine(DescribeMachine());
        OutageTable.Write(Console.Out, rows);
        if (options.JsonFile is { } json)
        {
            JsonReport.Write(json, rows);
        }

        return rows.Any(static r => r.RanTwice > 0) ? 1 : 0;
    }

    private static async Task<int> CompareLoadAsync(CompareOptions options, CancellationToken cancellationToken)
    {
        await using var comparison = new Comparison(options, new Progress());
        var rows = await comparison.RunAsync(cancellationToken);
        string[] facts =
        [
            DescribeMachine(),
            $"Medians of {options.Rounds} interleaved rounds of {options.Seconds:0.##} s; server and client in processes of their own on one machine.",
            $"The loopback's MTU is {NetworkNamespace.LoopbackMtu?.ToString("N0", CultureInfo.InvariantCulture) ?? "unknown"}.",
        ];
        foreach (var fact in facts)
        {
            Console.WriteLine(fact);
        }

        foreach (var (name, reason) in comparison.Unavailable)
        {
            Console.WriteLine($"Not available: {name}: {reason}");
        }

        Table.Write(Console.Out, rows, options.MeasuresThreads);
        if (options.JsonFile is { } json)
        {
            JsonReport.Write(json, rows);
            Console.WriteLine($"{Environment.NewLine}Rows: {Path.GetFullPath(json)}");
        }

        if (options.HtmlFile is { } html)
        {
            HtmlReport.Write(html, rows, comparison.Unavailable, facts);
            Console.WriteLine($"{Environment.NewLine}Plot: {Path.GetFullPath(html)}");
        }

        return rows.Any(static r => r.Errors > 0) ? 1 : 0;
    }

    private static string DescribeMachine() =>
        $"{DateTimeOffset.UtcNow:yyyy-MM-dd HH:mm} UTC, {RuntimeInformation.OSDescription}, {RuntimeInformation.FrameworkDescription}, "
        + $"{Environment.ProcessorCount} processors, load {LoadAverage()}";

    private static string LoadAverage() => File.Exists("/proc/loadavg") ? File.ReadAllText("/proc/loadavg").Split(' ')[0] : "unknown";
}
