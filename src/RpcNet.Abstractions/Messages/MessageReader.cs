using System.Buffers.Binary;
using System.ComponentModel;
using System.Globalization;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Reads MessagePack that may come from anyone. For generated code only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct MessageReader
{
    internal MessagePath Path;

    private readonly ReadOnlyMemory<byte> _payload;
    private readonly ReadOnlySpan<byte> _bytes;
    private int _position;
    private OmittedNames? _omitted;

    internal MessageReader(ReadOnlyMemory<byte> payload)
    {
        _payload = payload;
        _bytes = payload.Span;
    }

    internal int Depth { get; set; }

    /// <summary>Whether the thread has an <see cref="AllocationLimit"/>.</summary>
    internal bool IsLimited { get; init; }

    /// <summary>Whether required members may be missing or null, so that validation can name them.</summary>
    internal bool IsLenient { get; init; }

    internal readonly ReadOnlyMemory<byte> Rest => _payload[_position..];

    internal readonly ReadOnlySpan<byte> Ahead => _bytes[_position..];

    internal readonly byte NextCode
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (uint)_position < (uint)_bytes.Length ? _bytes[_position] : throw Truncated();
    }

    internal readonly MessagePackType NextType => MessagePackCode.ToMessagePackType(NextCode);

    /// <summary>Reads a value.</summary>
    public bool ReadBoolean()
    {
        Take(MessagePackPrimitives.TryRead(Ahead, out bool value, out var length), length, "true or false");
        return value;
    }

    /// <summary>Reads a value.</summary>
    public int ReadInt32() => (int)ReadInteger(int.MinValue, int.MaxValue);

    /// <summary>Reads a value.</summary>
    public long ReadInt64()
    {
        if (NextCode is <= MessagePackCode.MaxFixInt and var small)
        {
            _position++;
            return small;
        }

        Take(MessagePackPrimitives.TryRead(Ahead, out long value, out var length), length, "an integer");
        return value;
    }

    /// <summary>Reads a value.</summary>
    public double ReadDouble()
    {
        var ahead = Ahead;
        if (ahead.Length >= 9 && ahead[0] == MessagePackCode.Float64)
        {
            _position += 9;
            return BinaryPrimitives.ReadDoubleBigEndian(ahead[1..]);
        }

        Take(MessagePackPrimitives.TryRead(ahead, out double value, out var length), length, "a number");
        return value;
    }

    /// <summary>Reads a value.</summary>
    public string? ReadString() => TryReadNil() ? null : ShortAscii.Decode(ReadUtf8());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal long ReadInteger(long least, long most) => ReadInt64() is var value && value >= least && value <= most ? value : throw OutOfRange(value, least, most);

    internal ulong ReadUInt64()
    {
        Take(MessagePackPrimitives.TryRead(Ahead, out ulong value, out var length), length, "an integer");
        return value;
    }

    internal float ReadSingle()
    {
        Take(MessagePackPrimitives.TryRead(Ahead, out float value, out var length), length, "a number");
        return value;
    }

    internal DateTime ReadTimestamp()
    {
        Take(MessagePackPrimitives.TryRead(Ahead, out DateTime value, out var length), length, "a timestamp");
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ReadOnlySpan<byte> ReadUtf8()
    {
        if (NextCode is >= MessagePackCode.MinFixStr and <= MessagePackCode.MaxFixStr and var code)
        {
            _position++;
            return ReadRaw((uint)(code - MessagePackCode.MinFixStr));
        }

        Take(MessagePackPrimitives.TryReadStringHeader(Ahead, out var count, out var length), length, "a string");
        return ReadRaw(count);
    }

    internal ReadOnlySpan<byte> ReadBinary()
    {
        Take(MessagePackPrimitives.TryReadBinHeader(Ahead, out var count, out var length), length, "bytes");
        return ReadRaw(count);
    }

    internal ReadOnlyMemory<byte> ReadBinaryMemory()
    {
        var length = ReadBinary().Length;
        return _payload.Slice(_position - length, length);
    }

    internal ReadOnlySpan<byte> ReadExtension(out sbyte type)
    {
        Take(MessagePackPrimitives.TryReadExtensionHeader(Ahead, out var header, out var length), length, "an extension");
        type = header.TypeCode;
        return ReadRaw(header.Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TryReadNil()
    {
        if (NextCode != MessagePackCode.Nil)
        {
            return false;
        }

        _position++;
        return true;
    }

    /// <summary>Reads the number of elements or entries. A large one is checked against the bytes that are left.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int ReadHeader(bool isMap)
    {
        var count = NextCode - (isMap ? MessagePackCode.MinFixMap : MessagePackCode.MinFixArray);
        if ((uint)count >= 16)
        {
            return ReadLongHeader(isMap);
        }

        _position++;
        return count;
    }

    /// <summary>Reads what comes before an object's members.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal MemberCursor BeginObject(MemberLayout layout)
    {
        if (NextCode == OmittedNames.Marker)
        {
            _omitted ??= OmittedNames.Reading ?? throw Unexpected("a map");
            return new(_omitted.Match(ReadRaw(2)[1], layout), layout.Count, isArray: true);
        }

        var isArray = (layout.HasKeys || layout.Count == 0) && NextType != MessagePackType.Map;
        return new(layout, ReadHeader(!isArray), isArray);
    }

    internal void Skip()
    {
        var reader = new MessagePackReader(Rest);
        reader.Skip(new SerializationContext { MaxDepth = MessagePath.MaxDepth - Depth });
        _position += (int)reader.Consumed;
    }

    internal void Advance(int count) => _position += count;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Enter()
    {
        if (++Depth > MessagePath.MaxDepth)
        {
            throw MessagePath.TooDeep();
        }

        CheckAllocations();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal readonly void CheckAllocations()
    {
        if (IsLimited)
        {
            AllocationLimit.Check();
        }
    }

    /// <summary>Objects and collections check for themselves. Strings and other leaves are small beside their bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal readonly void CheckAllocationsAfter(int items)
    {
        if (items % AllocationLimit.ItemsPerCheck == 0)
        {
            CheckAllocations();
        }
    }

    internal void Leave() => Depth--;

    internal readonly InvalidDataException Unexpected(string expected) => new($"Expected {expected}, but found " + NextType switch
    {
        MessagePackType.Integer => "an integer",
        MessagePackType.Nil => "null",
        MessagePackType.Boolean => "true or false",
        MessagePackType.Float => "a floating-point number",
        MessagePackType.String => "a string",
        MessagePackType.Binary => "bytes",
        MessagePackType.Array => "an array",
        MessagePackType.Map => "a map",
        MessagePackType.Extension => "an extension",
        _ => "an invalid byte",
    });

    private static InvalidDataException Truncated() => new("The payload ends too early");

    private static InvalidDataException OutOfRange(long value, long least, long most) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{value} is outside the range from {least} to {most}"));

    private int ReadLongHeader(bool isMap)
    {
        var result = isMap ? MessagePackPrimitives.TryReadMapHeader(Ahead, out var count, out var length) : MessagePackPrimitives.TryReadArrayHeader(Ahead, out count, out length);
        Take(result, length, isMap ? "a map" : "an array");
        return count <= Ahead.Length / (isMap ? 2 : 1) ? (int)count : throw Truncated();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> ReadRaw(uint count)
    {
        var bytes = count <= (uint)(_bytes.Length - _position) ? _bytes.Slice(_position, (int)count) : throw Truncated();
        _position += (int)count;
        return bytes;
    }

    private void Take(MessagePackPrimitives.DecodeResult result, int length, string expected) =>
        _position += result == MessagePackPrimitives.DecodeResult.Success ? length
            : throw (result == MessagePackPrimitives.DecodeResult.TokenMismatch ? Unexpected(expected) : Truncated());
}
