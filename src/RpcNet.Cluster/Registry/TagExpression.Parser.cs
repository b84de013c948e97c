using System.Buffers;
using System.Text;
using RpcNet.Cluster.Registry;
using RpcNet.Input;

namespace RpcNet.Cluster;

public sealed partial class TagExpression
{
    /// <summary>The position of an error, and its description.</summary>
    private readonly record struct Complaint(int Index, string Text);

    /// <summary>expression = [condition *("," condition)], see the remarks of <see cref="TagExpression"/>.</summary>
    private sealed class Parser(string typed)
    {
        private const string UseComma = "conditions are joined with ',' instead of '&' or ';'. Put a value that contains them in double quotes";

        private static readonly SearchValues<char> Reserved = SearchValues.Create(TagCondition.Reserved);

        // Without quotes to remove, positions in errors refer to the text as it was given.
        private readonly string _text = TypedText.Clean(typed) is var clean && clean != typed.Trim() ? clean : typed;
        private readonly List<TagCondition> _conditions = [];
        private int _index;
        private Complaint? _complaint;

        private char Current => _index < _text.Length ? _text[_index] : '\0';

        private bool AtEnd => _index >= _text.Length;

        public FormatException Error(Complaint complaint) =>
            new($"The tag expression '{RpcText.ToPrintable(_text)}' is invalid at position {complaint.Index + 1}: {complaint.Text}");

        public TagExpression? Parse(out Complaint complaint)
        {
            SkipSpace();
            while (!AtEnd && _complaint is null)
            {
                ReadCondition();
                SkipSpace();
                if (AtEnd || _complaint is not null)
                {
                    break;
                }

                if (Current != ',')
                {
                    Fail(_index, Current switch
                    {
                        '&' or ';' => UseComma,
                        '|' => "there is no '|'; alternatives of one tag are written 'key in (a, b)'",
                        _ => $"expected ',' or the end, found '{Current}'",
                    });
                    break;
                }

                _index++;
                SkipSpace();
                if (AtEnd)
                {
                    Fail(_index, "expected a condition after ','");
                }
            }

            complaint = _complaint ?? default;
            return _complaint is not null ? null : _conditions.Count == 0 ? Any : new TagExpression([.. _conditions]);
        }

        private void ReadCondition()
        {
            if (Current == '!')
            {
                _index++;
                SkipSpace();
                if (ReadName("a tag's name after '!'") is { } missing)
                {
                    _conditions.Add(TagCondition.ForName(missing, isNegated: true));
                    SkipSpace();
                    if (Current is '=' or '!')
                    {
                        Fail(_index, $"'!{missing}' tests whether the tag is missing and takes no value; write '{missing}!=value'");
                    }
                }

                return;
            }

            if (ReadName("a tag's name") is not { } key)
            {
                return;
            }

            SkipSpace();
            switch (Current)
            {
                case '=':
                    _index += _index + 1 < _text.Length && _text[_index + 1] == '=' ? 2 : 1;
                    ReadOne(key, isNegated: false, "'='");
                    return;
                case '!' when _index + 1 < _text.Length && _text[_index + 1] == '=':
                    _index += 2;
                    ReadOne(key, isNegated: true, "'!='");
                    return;
                case '!':
                    Fail(_index + 1, "expected '=' after '!'");
                    return;
            }

            if (AtEnd || Current == ',')
            {
                _conditions.Add(TagCondition.ForName(key, isNegated: false));
                return;
            }

            var start = _index;
            if (ReadWord("',', '=', '!=', 'in' or 'notin'") is not { } word)
            {
                return;
            }

            SkipSpace();
            if (word == "not" && Current == 'i' && ReadWord("'in'") == "in")
            {
                word = "notin";
                SkipSpace();
            }

            switch (word)
            {
                case "in":
                    ReadList(key, isNegated: false);
                    return;
                case "notin":
                    ReadList(key, isNegated: true);
                    return;
                default:
                    Fail(start, $"expected ',', '=', '!=', 'in' or 'notin', found '{word}'");
                    return;
            }
        }

        private void ReadOne(string key, bool isNegated, string after)
        {
            SkipSpace();
            var start = _index;
            if (ReadValue($"a value after {after}") is not { } value)
            {
                return;
            }

            var isQuoted = _index - start != value.Length;
            SkipSpace();
            if (!isQuoted && value.AsSpan().IndexOfAny(TagCondition.Joiners) is >= 0 and var joiner && (isNegated || joiner == 0 || !(AtEnd || Current == ',')))
            {
                Fail(start + joiner, UseComma);
            }

            _conditions.Add(isQuoted ? new(key, isNegated, [value]) : TagCondition.ForWord(key, isNegated, value));
        }

        private void ReadList(string key, bool isNegated)
        {
            if (Current != '(')
            {
                Fail(_index, "expected '(' and a list of values");
                return;
            }

            // Keeps the order, since that's part of the expression's _text.
            var values = new OrderedDictionary<string, bool>(StringComparer.Ordinal);
            do
            {
                _index++;
                SkipSpace();
                if (ReadValue("a value in the list") is not { } value)
                {
                    return;
                }

                values.TryAdd(value, true);
                SkipSpace();
            }
            while (Current == ',');

            if (Current != ')')
            {
                Fail(_index, AtEnd ? "the closing ')' of the list is missing" : $"expected ',' or ')', found '{Current}'");
                return;
            }

            _index++;
            _conditions.Add(new(key, isNegated, [.. values.Keys]));
        }

        /// <summary>Refuses a name that comes from another syntax, and would match nobody.</summary>
        private string? ReadName(string expected)
        {
            var start = _index;
            var name = ReadWord(expected);
            var foreign = name.AsSpan().IndexOfAny("&;|<>~?'“”‘’");
            return name is null ? null
                : name.Contains("%3D", StringComparison.OrdinalIgnoreCase) ? Fail(start, "write '=' instead of %3D; the expression isn't URL-encoded")
                : name[0] == '/' ? Fail(start, $"expected {expected}, found '/'")
                : foreign < 0 ? name
                : Fail(start + foreign, name[foreign] switch
                {
                    '&' or ';' => UseComma,
                    '<' or '>' or '~' => "values are compared with '=', '!=', 'in' or 'notin' only",
                    var other => $"a tag's name can't contain {other}",
                });
        }

        private string? ReadValue(string expected) => Current == '"' ? ReadQuoted() : ReadOtherQuotes() ?? ReadWord(expected);

        /// <summary>Reads a value in single or typographic quotes, which has no escapes. Returns null if there's none.</summary>
        private string? ReadOtherQuotes()
        {
            if (TypedText.GetClosingQuote(Current) is not { } quote || _text.IndexOf(quote, _index + 1) is not (> 0 and var end))
            {
                return null;
            }

            var value = _text[(_index + 1)..end];
            _index = end + 1;
            return value;
        }

        private string? ReadQuoted()
        {
            var start = _index++;
            var value = new StringBuilder();
            while (!AtEnd)
            {
                var c = _text[_index++];
                if (c == '"')
                {
                    return value.ToString();
                }

                if (c == '\\')
                {
                    if (Current is not ('"' or '\\'))
                    {
                        return Fail(_index - 1, "inside of quotes only \\\" and \\\\ may follow a backslash");
                    }

                    c = _text[_index++];
                }

                value.Append(c);
            }

            return Fail(start, "the closing quote is missing");
        }

        private string? ReadWord(string expected)
        {
            var rest = _text.AsSpan(_index);
            var length = rest.IndexOfAny(Reserved);
            length = length < 0 ? rest.Length : length;
            if (length == 0)
            {
                return Fail(_index, AtEnd ? $"expected {expected}, found the end" : $"expected {expected}, found '{Current}'");
            }

            _index += length;
            return rest[..length].ToString();
        }

        private void SkipSpace()
        {
            while (!AtEnd && char.IsWhiteSpace(Current))
            {
                _index++;
            }
        }

        private string? Fail(int index, string complaint)
        {
            _complaint ??= new(index, complaint);
            return null;
        }
    }
}
