namespace RpcNet.Compatibility.Tests.Habits;

/// <summary>Formats columns as a Markdown table.</summary>
internal static class ResultTable
{
    public static IEnumerable<string> Format(IReadOnlyList<Column> columns)
    {
        yield return FormatRow("Habit", column => column.Name);
        yield return FormatRow("---", _ => "---");
        yield return FormatRow("Passed", column => $"{column.Cells.Keys.Count(column.Passes)} of {column.Cells.Count}");
        foreach (var habit in columns[0].Cells.Keys.Order())
        {
            yield return FormatRow(habit, column => column.Cells.GetValueOrDefault(habit) switch
            {
                null => "not run",
                { Passed: true } => "pass",
                var cell => $"**fail:** {cell.Seen.Replace("|", @"\|")}",
            });
        }

        string FormatRow(string title, Func<Column, string> format) =>
            $"| {title} | {string.Join(" | ", columns.Select(format))} |";
    }
}
