using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;

namespace RpcNet.JsonForms;

/// <summary>
/// Finds the properties that name derived types in one JSON text. One scan of an object also serves all objects within it, so
/// nesting doesn't multiply the work. Not for concurrent use.
/// </summary>
/// <param name="discriminator">The name of the properties.</param>
internal sealed class DiscriminatorIndex(string discriminator)
{
    /// <summary>Stands for the value of a property whose name differs from the discriminator only in case.</summary>
    public const int Namesake = -1;

    /// <summary>The length of an escape such as \u0024.</summary>
    private const int MaxBytesPerChar = 6;

    private readonly List<(int Owner, int Value)> _properties = [];
    private readonly char[] _name = new char[MaxBytesPerChar * discriminator.Length];
    private long _end;
    private int _next;

    public long ScannedBytes { get; private set; }

    /// <summary>Returns the positions for the object that begins at the reader's token. Ask in the order of the text.</summary>
    public ReadOnlySpan<(int Owner, int Value)> Find(Utf8JsonReader json)
    {
        var owner = (int)json.TokenStartIndex;
        if (owner >= _end)
        {
            _properties.Clear();
            Scan(ref json);
            _properties.Sort();
            _next = 0;
            _end = json.BytesConsumed;
            ScannedBytes += _end - owner;
        }

        _next = SkipOwnersBefore(owner);
        return CollectionsMarshal.AsSpan(_properties)[_next..SkipOwnersBefore(owner + 1)];
    }

    private int SkipOwnersBefore(int position)
    {
        var index = _next;
        while (index < _properties.Count && _properties[index].Owner < position)
        {
            index++;
        }

        return index;
    }

    private void Scan(ref Utf8JsonReader json)
    {
        var owner = (int)json.TokenStartIndex;
        while (json.Read() && json.TokenType != JsonTokenType.EndObject)
        {
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                var name = _name.AsSpan(0, CopyName(json));
                json.Read();
                if (name.Equals(discriminator, StringComparison.OrdinalIgnoreCase))
                {
                    _properties.Add((owner, name.SequenceEqual(discriminator) ? (int)json.TokenStartIndex : Namesake));
                }
            }

            if (json.TokenType == JsonTokenType.StartObject)
            {
                Scan(ref json);
            }
        }
    }

    /// <summary>Returns the length; 0 for a name that can't be the discriminator.</summary>
    private int CopyName(in Utf8JsonReader json)
    {
        var bytes = json.ValueSpan;
        if (bytes.Length < discriminator.Length || bytes.Length > _name.Length)
        {
            return 0;
        }

        // CopyString throws for invalid Unicode, which an ignored member may have. An exception for each name would be slow.
        var isValid = Utf8.IsValid(bytes) && !(json.ValueIsEscaped && HasLoneSurrogate(bytes));
        return isValid ? json.CopyString(_name) : 0;
    }

    private static bool HasLoneSurrogate(ReadOnlySpan<byte> escaped)
    {
        var previous = ' ';
        for (var i = 0; i < escaped.Length; i++)
        {
            var current = ' ';
            if (escaped[i..].StartsWith("\\u"u8))
            {
                current = (char)int.Parse(escaped.Slice(i + 2, 4), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
                i += MaxBytesPerChar - 1;
            }
            else if (escaped[i] == '\\')
            {
                i++;
            }

            if (char.IsHighSurrogate(previous) != char.IsLowSurrogate(current))
            {
                return true;
            }

            previous = current;
        }

        return char.IsHighSurrogate(previous);
    }
}
