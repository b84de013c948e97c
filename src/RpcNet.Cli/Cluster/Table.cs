using RpcNet.Cli.Commands;
using RpcNet.Diagnostics;

namespace RpcNet.Cli.Cluster;

/// <summary>Text in columns, each as wide as its widest cell. Empty columns are left out.</summary>
internal sealed class Table(params string[] headings)
{
    private const int MaxCellLength = 1024;
    private const int MinColumns = 2;
    private const string Gap = "  ";

    private readonly List<string[]> _rows = [];

    public void Add(params string?[] cells) => _rows.Add([.. cells.Select(static c => OutputText.ToPrintable(c ?? "", MaxCellLength))]);

    /// <summary>Leaves out the last columns if they don't fit into the width.</summary>
    public IEnumerable<string> ToLines(int width)
    {
        var columns = Enumerable.Range(0, headings.Length).Where(c => _rows.Exists(r => r[c].Length > 0)).ToList();
        var widths = columns.ToDictionary(static c => c, c => _rows.Prepend(headings).Max(r => Cells.Count(r[c])));
        while (columns.Count > MinColumns && columns.Sum(c => widths[c] + Gap.Length) - Gap.Length > width)
        {
            columns.RemoveAt(columns.Count - 1);
        }

        return _rows.Prepend(headings).Select(row => string.Join(Gap, columns.Select(c => Cells.Pad(row[c], widths[c]))).TrimEnd());
    }
}
