using System.Globalization;
using RpcNet.CallBenchmarks.Outages;

namespace RpcNet.CallBenchmarks.Reports;

/// <summary>The results of the outages as a Markdown table, followed by the most frequent failures.</summary>
internal static class OutageTable
{
    private const int FailuresShown = 3;
    private const int FailureLength = 200;

    private static readonly string[] Header =
    [
        "event", "system", "by", "calls", "failed reads", "writes", "long calls", "streams", "ran twice", "over 1 s", "slowest, s",
        "flow again, s", "to all servers, s",
    ];

    public static void Write(TextWriter output, IReadOnlyList<OutageRow> rows)
    {
        output.WriteLine();
        Table.WriteAligned(output, [Header, .. rows.Select(Cells)]);
        if (rows.Any(static row => row.IsMachineBusy))
        {
            output.WriteLine();
            output.WriteLine("* Calls were slow before the event. Repeat it on an idle machine, or with a lower --at-once.");
        }

        foreach (var row in rows.Where(static row => row.Failures.Count > 0 || row.Remark is not null))
        {
            output.WriteLine();
            output.WriteLine($"{row.Scenario}, {Label(row)}:");
            if (row.Remark is not null)
            {
                output.WriteLine($"  {row.Remark}");
            }

            foreach (var failure in row.Failures.Take(FailuresShown))
            {
                output.WriteLine($"  {failure[..Math.Min(failure.Length, FailureLength)]}");
            }
        }
    }

    private static string[] Cells(OutageRow row) =>
    [
        row.Scenario, $"{Label(row)}{(row.IsMachineBusy ? " *" : "")}", row.Protocols,
        Count(row.Calls), Count(row.FailedReads), Count(row.FailedWrites),
        Count(row.FailedLongCalls), Count(row.FailedStreams), Count(row.RanTwice), Count(row.SlowCalls), Seconds(row.SlowestSeconds),
        AfterReturn(row, row.FirstAnswerSeconds), AfterReturn(row, row.AllAnswerSeconds),
    ];

    private static string Label(OutageRow row) =>
        row.ServerBuild is null ? $"{row.System}/{row.Engine}" : $"{row.System}/{row.Engine} to {row.ServerBuild}";

    private static string Count(int value) => value.ToString("N0", CultureInfo.InvariantCulture);

    private static string Seconds(double value) => value.ToString("0.00", CultureInfo.InvariantCulture);

    private static string AfterReturn(OutageRow row, double? seconds)
    {
        if (!row.HasReturn)
        {
            return "";
        }

        return seconds is { } value ? Seconds(value) : "never";
    }
}
