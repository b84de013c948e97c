using System.Text;

namespace RpcNet.TestKit;

/// <summary>Reads both streams of a process as they arrive, so that a full pipe never blocks the process.</summary>
internal sealed class Transcript
{
    private readonly Lock _gate = new();
    private readonly Printed _output = new();
    private readonly Printed _errors = new();
    private readonly List<string> _lines = [];
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Transcript(StreamReader output, StreamReader errors) =>
        Completion = Task.WhenAll(Task.Run(() => DrainAsync(output, _output)), Task.Run(() => DrainAsync(errors, _errors)));

    /// <summary>Completes when both streams have ended, and all of their text is here.</summary>
    public Task Completion { get; }

    /// <summary>Completes when more text has arrived.</summary>
    public Task Changed => _changed.Task;

    public string StandardOutput => Read(_output.Text.ToString);

    public string StandardError => Read(_errors.Text.ToString);

    public string[] GetLines(int from) => Read(() => _lines.Skip(from).ToArray());

    public string? GetOutputLine(int index) => Read(() => _output.Lines.ElementAtOrDefault(index));

    /// <summary>Includes unfinished lines, such as the question at which a process hangs.</summary>
    public override string ToString() => Read(() => string.Join('\n', _lines.Append(_output.OpenLine + _errors.OpenLine)));

    private T Read<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }

    // StreamReader would hold back what it has read if that happens to fill its buffer, and wait for more.
    private async Task DrainAsync(StreamReader reader, Printed printed)
    {
        using var pipe = reader.BaseStream;
        var decoder = reader.CurrentEncoding.GetDecoder();
        var bytes = new byte[4096];
        var text = new char[reader.CurrentEncoding.GetMaxCharCount(bytes.Length)];
        var isEnd = false;
        while (!isEnd)
        {
            var count = await pipe.ReadAsync(bytes);
            isEnd = count == 0;
            var length = decoder.GetChars(bytes.AsSpan(0, count), text, flush: isEnd);
            Append(printed, text.AsSpan(0, length), isEnd);
        }
    }

    private void Append(Printed printed, ReadOnlySpan<char> text, bool isEnd)
    {
        lock (_gate)
        {
            printed.Text.Append(text);
            var lines = string.Concat(printed.OpenLine, text).Split(["\r\n", "\n"], StringSplitOptions.None);
            printed.OpenLine = isEnd ? "" : lines[^1];
            var complete = isEnd && lines[^1].Length > 0 ? lines : lines[..^1];
            printed.Lines.AddRange(complete);
            _lines.AddRange(complete);

            var changed = _changed;
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            changed.SetResult();
        }
    }

    private sealed class Printed
    {
        public StringBuilder Text { get; } = new();

        public List<string> Lines { get; } = [];

        public string OpenLine { get; set; } = "";
    }
}
