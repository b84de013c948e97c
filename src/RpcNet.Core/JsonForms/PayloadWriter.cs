using System.Text;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>One conversion from JSON to MessagePack. It knows the path to the current value, for errors. Not for concurrent use.</summary>
internal sealed class PayloadWriter(ReadOnlyMemory<byte> source, JsonDialect dialect, PooledBufferWriter buffer)
{
    /// <summary>A list can have the same doubt in each element.</summary>
    private const int MaxWarnings = 3;

    private const int KeyIndex = -1;

    private readonly List<(string? Name, int Index)> _path = [];
    private readonly List<(int[] Indexes, JsonInputException Doubt)> _warnings = [];
    private Dictionary<string, DiscriminatorIndex>? _indexes;

    /// <inheritdoc cref="JsonForm.Read"/>
    public delegate void Reader(ref Utf8JsonReader json, PayloadWriter payload);

    public JsonDialect Dialect => dialect;

    /// <summary>The JSON.</summary>
    public ReadOnlySpan<byte> Source => source.Span;

    public PooledBufferWriter Buffer => buffer;

    /// <summary>The limit for the MessagePack.</summary>
    public long MaxBytes { get; init; } = 1 << 30;

    /// <summary>The limit for the objects. Members that are left out take room there too.</summary>
    public long MaxObjectBytes { get; init; } = 1 << 30;

    /// <summary>The number of members that neither the JSON nor the MessagePack has. Their objects decide what they are.</summary>
    public long LeftOut { get; set; }

    /// <summary>The part of <see cref="MaxObjectBytes"/> that the objects built during the conversion have taken.</summary>
    public long BuiltBytes { get; set; }

    /// <summary>The values that were converted but may not be what was meant, in the order of the members.</summary>
    public IEnumerable<JsonInputException> Warnings =>
        _warnings.OrderBy(static w => w.Indexes, Comparer<int[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b)))
            .Select(static w => w.Doubt);

    /// <summary>What forms have learned about this JSON.</summary>
    public Dictionary<JsonForm, int> Hints => field ??= [];

    /// <summary>Returns a text, a name, or the digits of a number.</summary>
    public static string Decode(in Utf8JsonReader json) =>
        JsonForm.IsString(json) ? json.GetString()! : Encoding.UTF8.GetString(json.ValueSpan);

    /// <summary>Converts the whole JSON.</summary>
    /// <param name="read">Converts its value.</param>
    /// <param name="name">The beginning of paths; null for none.</param>
    /// <exception cref="JsonInputException">The JSON doesn't have the form.</exception>
    /// <exception cref="JsonException">It isn't JSON.</exception>
    /// <exception cref="ExpansionException">It passes a limit.</exception>
    public void Convert(Reader read, string? name = null)
    {
        var json = new Utf8JsonReader(source.Span, dialect.ReaderOptions);
        json.Read();
        Enter(name ?? "");
        read(ref json, this);
        Leave();

        // It throws if anything follows the value.
        json.Read();
    }

    public void Enter(string member, int index = 0) => _path.Add((member, index));

    public void Enter(int index) => _path.Add((null, index));

    public void EnterKey(in Utf8JsonReader json) => _path.Add((JsonDialect.Shorten(json.ValueSpan), KeyIndex));

    /// <summary>Ends a member or an element.</summary>
    public void Leave()
    {
        _path.RemoveAt(_path.Count - 1);
        if (buffer.Count > MaxBytes || LeftOut > MaxObjectBytes / sizeof(int) || BuiltBytes > MaxObjectBytes)
        {
            throw new ExpansionException("It's too large after its conversion.", isOfObjects: buffer.Count <= MaxBytes);
        }
    }

    /// <summary>Returns the JSON of the reader's value, and leaves the reader at its last token.</summary>
    public ReadOnlyMemory<byte> TakeValue(ref Utf8JsonReader json)
    {
        var start = (int)json.TokenStartIndex;
        json.Skip();
        return source[start..(int)json.BytesConsumed];
    }

    /// <summary>Returns a new reader for the value at a position.</summary>
    public Utf8JsonReader ReadAt(int position)
    {
        var json = new Utf8JsonReader(source.Span[position..], dialect.ReaderOptions);
        json.Read();
        return json;
    }

    public DiscriminatorIndex IndexOf(string discriminator)
    {
        _indexes ??= [];
        if (!_indexes.TryGetValue(discriminator, out var index))
        {
            index = new DiscriminatorIndex(discriminator);
            _indexes.Add(discriminator, index);
        }

        return index;
    }

    /// <inheritdoc cref="Decode"/>
    public string GetText(in Utf8JsonReader json)
    {
        try
        {
            return Decode(json);
        }
        catch (InvalidOperationException)
        {
            throw Error(json.TokenStartIndex, dialect.NotUnicode);
        }
    }

    public void Require(in Utf8JsonReader json, JsonTokenType token, string expected)
    {
        if (json.TokenType != token)
        {
            throw Unexpected(json, expected);
        }
    }

    /// <param name="reason">Null if the value is of another kind. Otherwise what's wrong with its content, which can be empty.</param>
    public JsonInputException Unexpected(in Utf8JsonReader json, string expected, string? reason = null) =>
        Error(json.TokenStartIndex, dialect.Unexpected(expected, dialect.Quote(json, reason is not null), reason ?? ""));

    /// <param name="below">The rest of the path, such as ".name".</param>
    public JsonInputException Error(long position, string message, string below = "", Exception? cause = null)
    {
        var steps = _path.Select(step => step.Name is null ? FormattableString.Invariant($"[{step.Index}]")
            : step.Index == KeyIndex ? dialect.KeyStep(step.Name)
            : $".{step.Name}");
        return new(message, cause) { Path = (string.Concat(steps) + below).TrimStart('.'), Position = position };
    }

    public void Warn(in Utf8JsonReader json, string doubt)
    {
        if (_warnings.Count < MaxWarnings)
        {
            var warning = Error(json.TokenStartIndex, $"{dialect.Quote(json, isOfRightKind: true)} {doubt}");
            _warnings.Add(([.. _path.Select(static step => step.Index)], warning));
        }
    }

    public void WriteInteger(Int128 number)
    {
        _ = number > long.MaxValue
            ? MessagePackPrimitives.TryWrite(buffer.GetSpan(9), (ulong)number, out var length)
            : MessagePackPrimitives.TryWrite(buffer.GetSpan(9), (long)number, out length);
        buffer.Advance(length);
    }

    /// <summary>Puts a header before what was written since <paramref name="start"/>. JSON doesn't say lengths in advance.</summary>
    public void InsertHeader(int start, MessagePackType type, int count)
    {
        Span<byte> header = stackalloc byte[5];
        int length;
        _ = type switch
        {
            MessagePackType.Map => MessagePackPrimitives.TryWriteMapHeader(header, (uint)count, out length),
            MessagePackType.Array => MessagePackPrimitives.TryWriteArrayHeader(header, (uint)count, out length),
            MessagePackType.String => MessagePackPrimitives.TryWriteStringHeader(header, (uint)count, out length),
            _ => MessagePackPrimitives.TryWriteBinHeader(header, (uint)count, out length),
        };
        buffer.Write(header[..length]);
        buffer.Written[start..^length].CopyTo(buffer.Written[(start + length)..]);
        header[..length].CopyTo(buffer.Written[start..]);
    }

    /// <summary>Writes a part again. The buffer grows before its own bytes are read.</summary>
    public void Repeat(Range part)
    {
        buffer.GetSpan(part.End.Value - part.Start.Value);
        buffer.Write(buffer.WrittenSpan[part]);
    }

    public void Remove(int start, int end)
    {
        buffer.Written[end..].CopyTo(buffer.Written[start..]);
        buffer.Truncate(buffer.Count - (end - start));
    }
}
