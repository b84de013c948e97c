using RpcNet.Diagnostics;

namespace RpcNet.Cli.Cluster;

/// <summary>Text in columns, each as wide as its widest cell. Empty columns are left out.</summary>
internal sealed class Table(params string[] headings)
{
    private const int MaxCellLength = 1024;

    private readonly List<string[]> _rows = [];

    public void Add(params string?[] cells) => _rows.Add([.. cells.Select(static c => OutputText.ToPrintable(c ?? "", MaxCellLength))]);

    public IEnumerable<string> ToLines()
    {
        var columns = Enumerable.Range(0, headings.Length).Where(c => _rows.Exists(r => r[c].Length > 0)).ToList();
        var widths = columns.ToDictionary(static c => c, c => Math.Max(headings[c].Length, _rows.Max(r => r[c].Length)));
        return _rows.Prepend(headings).Select(row => string.Join("  ", columns.Select(c => row[c].PadRight(widths[c]))).TrimEnd());
    }
}
