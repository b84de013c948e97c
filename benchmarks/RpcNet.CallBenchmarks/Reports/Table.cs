using System.Globalization;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Reports;

/// <summary>The results as text: a table for each scenario, as Markdown, so that it can be pasted.</summary>
internal static class Table
{
    public static void Write(TextWriter output, IReadOnlyList<ResultRow> rows, bool showsThreads)
    {
        foreach (var group in rows.GroupBy(static r => (r.Scenario, r.Concurrency, r.Cores)))
        {
            var scenario = Scenario.All.First(s => s.Name == group.Key.Scenario);
            output.WriteLine();
            output.WriteLine($"### {Title(scenario, group.First())}");
            output.WriteLine();
            WriteAligned(output, [Header(scenario), .. group.Select(r => Cells(scenario, r))]);
            if (showsThreads && scenario.Kind != WorkKind.Idle)
            {
                output.WriteLine();
                WriteThreads(output, [.. group.Where(static r => r.CallsPerSecond > 0)]);
            }

            foreach (var row in group.Where(static r => r.Note is not null))
            {
                output.WriteLine();
                output.WriteLine($"{row.System} {row.Engine}: {row.Note}");
            }
        }
    }

    /// <summary>The scenario, with what concurrency counts.</summary>
    public static string Title(Scenario scenario, ResultRow row) =>
        $"{scenario.Title}; {row.Concurrency:N0} {Unit(scenario)}; {row.Cores} {(row.Cores == 1 ? "core" : "cores")}"
        + (row.Processors is { } processors ? $"; DOTNET_PROCESSOR_COUNT={processors}" : "");

    private static void WriteThreads(TextWriter output, IReadOnlyList<ResultRow> rows) => WriteAligned(output,
    [
        ["system", "engine", "side", "CPU µs/call", "busiest thread", "% of process", "µs/call", "contended locks/1,000 calls"],
        .. rows.Select(static r => ThreadCells(r, "server", r.ServerCpuUsPerCall, r.ServerThreads!)),
        .. rows.Select(static r => ThreadCells(r, "client", r.ClientCpuUsPerCall, r.ClientThreads!)),
    ]);

    private static string[] ThreadCells(ResultRow r, string side, double cpuUsPerCall, ThreadUse use) =>
    [
        r.System, r.Engine, side, Small(cpuUsPerCall), use.BusiestName ?? "n/a", Small(use.BusiestPercent), Small(use.BusiestUsPerCall),
        Small(use.ContendedLocksPer1000Calls),
    ];

    private static string Unit(Scenario scenario) => scenario.Kind switch
    {
        WorkKind.Idle => "connections",
        WorkKind.Overload => "times the capacity",
        WorkKind.Connect or WorkKind.Pattern => "at once",
        _ when scenario.CallsPerSecond > 0 => "in flight at most",
        _ when scenario.IsStream => "streams",
        _ => "in flight",
    };

    private static string[] Header(Scenario scenario) => scenario switch
    {
        { Kind: WorkKind.Idle } => ["system", "engine", "KiB/connection", "of it managed", "server MiB", "connects/s", "errors"],
        { Kind: WorkKind.Overload } =>
        [
            "system", "engine", "capacity, calls/s", "of it in time", "spread", "p50 ms", "p99 ms", "refused early",
            "failed from 1 s after", "errors",
        ],
        { Kind: WorkKind.Pattern } =>
        [
            "system", "engine", "per second", "spread", "p50 µs", "p99 µs", "CPU µs client", "server", "both", "lead over grpc",
            "B client", "server", "errors",
        ],
        { HasTcpFlow: true } => ["system", "engine", "MB/s", "spread", "the download's MB/s", "errors"],
        { Path: not null, CallsPerSecond: > 0 } =>
            ["system", "engine", "calls/s", $"over {Scenario.LateByMs} ms late", "p50 ms", "p90 ms", "p99 ms", "errors"],
        { Path: not null } => ["system", "engine", "MB/s each way", "spread", "× grpc", "errors"],
        { IsStream: true } =>
        [
            "system", "engine", "messages/s", "MB/s", "spread", "CPU µs/message client", "server", "B/message client", "server", "× grpc", "errors",
        ],
        { Kind: WorkKind.UnaryBesideStream } =>
        [
            "system", "engine", "calls/s", "stream MB/s", "spread", "p50 µs", "p99 µs", "p99.9 µs", "× grpc", "errors",
        ],
        _ =>
        [
            "system", "engine", "calls/s", "spread", "p50 µs", "p99 µs", "p99.9 µs", "CPU µs/call client", "server", "B/call client", "server",
            "× grpc", "calls/CPU s", "× grpc", "errors",
        ],
    };

    private static string[] Cells(Scenario scenario, ResultRow r)
    {
        if (r.CallsPerSecond == 0)
        {
            var empty = new string[Header(scenario).Length];
            Array.Fill(empty, "");
            (empty[0], empty[1], empty[2], empty[^1]) = (r.System, r.Engine, r.Errors == 0 ? "n/a" : "failed", Number(r.Errors));
            return empty;
        }

        var ratio = Ratio(r.RatioToGrpc);
        var errors = Number(r.Errors);
        return scenario switch
        {
            { Kind: WorkKind.Idle } =>
            [
                r.System, r.Engine, Small(r.BytesPerConnection / 1024), Small(r.HeapBytesPerConnection / 1024), Number(r.WorkingSetMiB),
                Number(r.CallsPerSecond), errors,
            ],
            { Kind: WorkKind.Pattern } =>
            [
                r.System, r.Engine, Small(r.CallsPerSecond), $"{r.SpreadPercent:0} %", Number(r.P50Us), Number(r.P99Us),
                Small(r.ClientCpuUsPerCall), Small(r.ServerCpuUsPerCall), Small(r.ClientCpuUsPerCall + r.ServerCpuUsPerCall),
                Ratio(r.CpuRatioToGrpc), Number(r.ClientBytesPerCall), Number(r.ServerBytesPerCall), errors,
            ],
            _ when r.Overload is { } o =>
            [
                r.System, r.Engine, Number(o.Capacity), $"{o.InTimePercent:0} %", $"{r.SpreadPercent:0} %", Small(r.P50Us / 1000),
                Small(r.P99Us / 1000), $"{o.RefusedPercent:0} %", $"{o.FailedAfterPercent:0.0} %", errors,
            ],
            { HasTcpFlow: true } =>
                [r.System, r.Engine, Small(r.MegabytesPerSecond), $"{r.SpreadPercent:0} %", Small(r.TcpMegabytesPerSecond), errors],
            { Path: not null, CallsPerSecond: > 0 } =>
            [
                r.System, r.Engine, Number(r.CallsPerSecond), $"{r.LatePercent:0.0} %", Small(r.P50Us / 1000), Small(r.P90Us / 1000),
                Small(r.P99Us / 1000), errors,
            ],
            { Path: not null } =>
                [r.System, r.Engine, Small(r.CallsPerSecond * r.PayloadBytes / 1e6), $"{r.SpreadPercent:0} %", ratio, errors],
            { IsStream: true } =>
            [
                r.System, r.Engine, Number(r.CallsPerSecond), Number(r.MegabytesPerSecond), $"{r.SpreadPercent:0} %",
                Small(r.ClientCpuUsPerCall), Small(r.ServerCpuUsPerCall), Number(r.ClientBytesPerCall), Number(r.ServerBytesPerCall), ratio, errors,
            ],
            { Kind: WorkKind.UnaryBesideStream } =>
            [
                r.System, r.Engine, Number(r.CallsPerSecond), Number(r.MegabytesPerSecond), $"{r.SpreadPercent:0} %",
                Number(r.P50Us), Number(r.P99Us), Number(r.P999Us), ratio, errors,
            ],
            _ =>
            [
                r.System, r.Engine, Number(r.CallsPerSecond), $"{r.SpreadPercent:0} %", Number(r.P50Us), Number(r.P99Us), Number(r.P999Us),
                Small(r.ClientCpuUsPerCall), Small(r.ServerCpuUsPerCall), Number(r.ClientBytesPerCall), Number(r.ServerBytesPerCall), ratio,
                Number(r.CallsPerCpuSecond), Ratio(r.CpuRatioToGrpc), errors,
            ],
        };
    }

    private static string Ratio(double value) => value == 0 ? "" : value.ToString("0.00", CultureInfo.InvariantCulture);

    private static string Number(double value) => value.ToString("N0", CultureInfo.InvariantCulture);

    private static string Small(double? value) => value is { } known ? Small(known) : "n/a";

    private static string Small(double value) => value.ToString(value < 10 ? "0.00" : "N1", CultureInfo.InvariantCulture);

    public static void WriteAligned(TextWriter output, IReadOnlyList<string[]> rows)
    {
        var widths = Enumerable.Range(0, rows[0].Length).Select(c => rows.Max(r => r[c].Length)).ToArray();
        for (var i = 0; i < rows.Count; i++)
        {
            output.WriteLine($"| {string.Join(" | ", rows[i].Select((cell, c) => c < 2 ? cell.PadRight(widths[c]) : cell.PadLeft(widths[c])))} |");
            if (i == 0)
            {
                output.WriteLine($"|{string.Join("|", widths.Select((w, c) => c < 2 ? new string('-', w + 2) : $"{new string('-', w + 1)}:"))}|");
            }
        }
    }
}
