namespace RpcNet.Messages;

/// <summary>The state of one pass of <see cref="JsonKeyCheck"/> over a text.</summary>
internal ref struct JsonScan(ReadOnlySpan<byte> text)
{
    private byte[]? _copy;

    /// <summary>The text, with the changes so far.</summary>
    public ReadOnlySpan<byte> Text { get; private set; } = text;

    /// <summary>The entries of the open collections, outermost first.</summary>
    public List<Range> Entries { get; } = [];

    /// <summary>Rewrites a run of entries in another order. Everything around the run keeps its position.</summary>
    public void Reorder(Range run, IEnumerable<Range> entries)
    {
        _copy ??= Text.ToArray();
        Text = _copy;
        var sorted = new List<byte>(Text[run].Length + 1);
        foreach (var entry in entries)
        {
            sorted.AddRange(Text[entry]);
            sorted.Add((byte)',');
        }

        sorted.RemoveAt(sorted.Count - 1);
        _copy.AsSpan(run).Fill((byte)' ');
        sorted.CopyTo(_copy.AsSpan(run));
    }
}
