using System.Globalization;
using System.Text;

namespace RpcNet.Generators.Baseline;

/// <summary>Reads JSON (RFC 8259) into <see cref="JsonFields"/>, lists, strings and booleans. Numbers are returned as strings.</summary>
internal sealed class JsonReader(string text)
{
    private const int MaxDepth = 16;
    private int _position;
    private int _line = 1;

    /// <summary>The first name that an object has twice. JSON allows that, and the last value counts.</summary>
    public FormatException? Duplicate { get; private set; }

    /// <exception cref="FormatException">The text isn't valid JSON.</exception>
    public object? ReadDocument()
    {
        SkipWhiteSpace();
        var value = _position < text.Length ? ReadValue(0) : throw new FormatException("the file is empty");
        SkipWhiteSpace();
        return _position == text.Length ? value : throw Error("the end of the file");
    }

    private object? ReadValue(int depth)
    {
        if (depth > MaxDepth)
        {
            throw Error("less nesting");
        }

        SkipWhiteSpace();
        return Peek() switch
        {
            '{' => ReadObject(depth),
            '[' => ReadArray(depth),
            '"' => ReadString(),
            _ => ReadWord(),
        };
    }

    private JsonFields ReadObject(int depth)
    {
        var members = new JsonFields(_line);
        Expect('{');
        if (TryTake('}'))
        {
            return members;
        }

        do
        {
            SkipWhiteSpace();
            var name = ReadString();
            SkipWhiteSpace();
            Expect(':');
            Duplicate ??= members.Values.ContainsKey(name) ? new FormatException($"line {_line}: \"{name}\" appears twice") : null;
            members.Values[name] = ReadValue(depth + 1);
        }
        while (TryTake(','));
        Expect('}');
        return members;
    }

    private List<object?> ReadArray(int depth)
    {
        var items = new List<object?>();
        Expect('[');
        if (TryTake(']'))
        {
            return items;
        }

        do
        {
            items.Add(ReadValue(depth + 1));
        }
        while (TryTake(','));
        Expect(']');
        return items;
    }

    private string ReadString()
    {
        Expect('"');
        var value = new StringBuilder();
        while (Peek() != '"')
        {
            var c = text[_position++];
            value.Append(c == '\\' ? ReadEscape() : c);
        }

        _position++;
        return value.ToString();
    }

    private char ReadEscape()
    {
        var c = Peek();
        _position++;
        switch (c)
        {
            case 'n': return '\n';
            case 'r': return '\r';
            case 't': return '\t';
            case 'b': return '\b';
            case 'f': return '\f';
            case '"' or '\\' or '/': return c;
            case 'u' when _position + 4 <= text.Length && ushort.TryParse(
                text.Substring(_position, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code):
                _position += 4;
                return (char)code;
            default: throw Error("a valid escape sequence");
        }
    }

    private object? ReadWord()
    {
        var start = _position;
        while (_position < text.Length && (char.IsLetterOrDigit(text[_position]) || text[_position] is '-' or '+' or '.'))
        {
            _position++;
        }

        var word = text.Substring(start, _position - start);
        return word is "null" ? null
            : word is "true" or "false" ? word == "true"
            : double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out _) ? word
            : throw Error("a value");
    }

    private void Expect(char c)
    {
        if (Peek() != c)
        {
            throw Error($"'{c}'");
        }

        _position++;
    }

    private bool TryTake(char c)
    {
        SkipWhiteSpace();
        if (Peek() != c)
        {
            return false;
        }

        _position++;
        return true;
    }

    private char Peek() => _position < text.Length ? text[_position] : throw Error("more text");

    private void SkipWhiteSpace()
    {
        while (_position < text.Length && text[_position] is ' ' or '\t' or '\r' or '\n' or '\uFEFF')
        {
            _line += text[_position++] == '\n' ? 1 : 0;
        }
    }

    private FormatException Error(string expected)
    {
        var problem = _position == text.Length ? "the file ends too early"
            : text.Substring(_position, Math.Min(7, text.Length - _position)) is "<<<<<<<" or "=======" or ">>>>>>>" or "|||||||" ? "a merge conflict isn't resolved"
            : $"expected {expected}";
        return new FormatException($"line {_line}: {problem}");
    }
}
