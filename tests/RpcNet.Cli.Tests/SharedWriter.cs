using System.Text;

namespace RpcNet.Cli.Tests;

/// <summary>Collects what a command prints while a test reads it.</summary>
internal sealed class SharedWriter : TextWriter
{
    private readonly StringBuilder _text = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value)
    {
        lock (_text)
        {
            _text.Append(value);
        }
    }

    public override string ToString()
    {
        lock (_text)
        {
            return _text.ToString();
        }
    }

    public Task WaitForAsync(string text) => Eventually.True(() => ToString().Contains(text, StringComparison.Ordinal), $"'{text}' is printed");
}
