using System.Text;
using RpcNet.Input;

namespace RpcNet.Cli.Commands;

/// <summary>The input when it's a file or another program. It's decoded like a file, but each line is returned as soon as it's complete.</summary>
/// <remarks>Only whole lines can be read. A read throws a <see cref="UsageException"/> for bytes that aren't text.</remarks>
internal sealed class PipedInput(Stream stream) : TextReader
{
    private readonly BufferedStream _stream = new(stream);
    private readonly List<byte> _bytes = [];
    private Encoding? _encoding;
    private int _line;

    public override string? ReadLine() => ReadWithEnd()?.TrimEnd('\r', '\n');

    public override string ReadToEnd()
    {
        var all = new StringBuilder();
        while (ReadWithEnd() is { } line)
        {
            all.Append(line);
        }

        return all.ToString();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stream.Dispose();
        }

        base.Dispose(disposing);
    }

    private string? ReadWithEnd()
    {
        _encoding ??= DetectEncoding();
        var end = _encoding.GetBytes("\n");
        var length = 0;
        do
        {
            length += end.Length;
        }
        while (Fill(length) && !Buffered[..length].EndsWith(end));

        length = Math.Min(length, _bytes.Count);
        var line = TextFile.Decode(Buffered[..length], _encoding, firstLine: ++_line);
        _bytes.RemoveRange(0, length);
        return length == 0 ? null : line.IsValid ? line.Value : throw new UsageException($"The input: {line.Problem}.");
    }

    private ReadOnlySpan<byte> Buffered => System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_bytes);

    /// <summary>A first line can be as short as two bytes, so more are only awaited after the beginning of a byte order mark.</summary>
    private Encoding DetectEncoding()
    {
        if (Fill(2) && _bytes[0] is 0xEF or 0xFF)
        {
            Fill(4);
        }

        var (encoding, markLength) = TextFile.DetectEncoding(Buffered);
        _bytes.RemoveRange(0, markLength);
        return encoding;
    }

    /// <summary>Reads until so many bytes are buffered. Returns false if the input ends before.</summary>
    private bool Fill(int count)
    {
        while (_bytes.Count < count && _stream.ReadByte() is >= 0 and var next)
        {
            _bytes.Add((byte)next);
        }

        return _bytes.Count >= count;
    }
}
