using System.Text;
using RpcNet.Diagnostics;

namespace RpcNet.Cli.Commands;

/// <summary>What all commands write to. Each text becomes printable, so only WriteLine ends a line, and a server can't control the terminal.</summary>
/// <param name="raw">The real output.</param>
/// <param name="hide">Removes the user's secrets from a text.</param>
internal sealed class PrintableWriter(TextWriter raw, Func<string, string> hide) : TextWriter
{
    /// <summary>Leaves room for the example of a large request.</summary>
    private const int MaxLineLength = 16_384;

    public TextWriter Raw => raw;

    public override Encoding Encoding => raw.Encoding;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => raw.Write(Clean(value));

    public override void WriteLine() => raw.WriteLine();

    public override void WriteLine(string? value) => raw.WriteLine(Clean(value));

    public override void WriteLine(ReadOnlySpan<char> buffer) => WriteLine(buffer.ToString());

    public override Task WriteLineAsync() => raw.WriteLineAsync();

    public override void Flush() => raw.Flush();

    private string Clean(string? text) => OutputText.Escape(hide(OutputText.ToPrintable(text ?? "", MaxLineLength)), MaxLineLength);
}
