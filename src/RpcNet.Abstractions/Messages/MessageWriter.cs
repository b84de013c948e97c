using System.Buffers;
using System.Buffers.Binary;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Text;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Writes MessagePack. For generated code only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct MessageWriter
{
    internal MessagePath Path;

    private const int MaxHeader = 5;

    private readonly IBufferWriter<byte> _output;
    private Span<byte> _buffer;
    private int _position;
    private OmittedNames? _omitted;

    internal MessageWriter(IBufferWriter<byte> output)
    {
        _output = output;
    }

    internal int Depth { get; private set; }

    /// <summary>Whether a long collection has begun, so that the next object asks the output whether names can be left out.</summary>
    internal bool ExpectsRepeats { get; set; }

    /// <summary>Begins the next member of an object.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Next(ref MemberCursor members)
    {
        ref readonly var prefix = ref members.Layout.Prefixes[++members.Position];
        if (prefix.Length == 0)
        {
            return;
        }

        if (prefix.Length <= Vector128<byte>.Count)
        {
            prefix.Head.CopyTo(Reserve(Vector128<byte>.Count));
            _position += prefix.Length;
        }
        else
        {
            WriteRaw(prefix.Bytes);
        }
    }

    /// <summary>Writes a value.</summary>
    public void Write(bool value) => WriteCode(value ? MessagePackCode.True : MessagePackCode.False);

    /// <summary>Writes a value.</summary>
    public void Write(long value)
    {
        if ((ulong)value <= MessagePackCode.MaxFixInt)
        {
            WriteCode((byte)value);
            return;
        }

        MessagePackPrimitives.TryWrite(Reserve(9), value, out var length);
        _position += length;
    }

    /// <summary>Writes a value.</summary>
    public void Write(double value)
    {
        var span = Reserve(9);
        span[0] = MessagePackCode.Float64;
        BinaryPrimitives.WriteDoubleBigEndian(span[1..], value);
        _position += 9;
    }

    /// <summary>Writes a value.</summary>
    public void Write(string? value)
    {
        if (value is null)
        {
            WriteNil();
            return;
        }

        // The length of ASCII is known in advance, which saves a pass.
        var span = Reserve(MaxHeader + value.Length);
        var header = 1;
        if (value.Length <= MessagePackCode.MaxFixStr - MessagePackCode.MinFixStr)
        {
            span[0] = (byte)(MessagePackCode.MinFixStr | value.Length);
        }
        else
        {
            MessagePackPrimitives.TryWriteStringHeader(span, (uint)value.Length, out header);
        }

        var length = value.Length;
        if (!ShortAscii.TryEncode(value, span[header..]))
        {
            length = Encoding.UTF8.GetByteCount(value);
            span = Reserve(MaxHeader + length);
            MessagePackPrimitives.TryWriteStringHeader(span, (uint)length, out header);
            Encoding.UTF8.GetBytes(value, span[header..]);
        }

        _position += header + length;
    }

    internal void WriteUInt64(ulong value)
    {
        MessagePackPrimitives.TryWrite(Reserve(9), value, out var length);
        _position += length;
    }

    internal void WriteSingle(float value)
    {
        MessagePackPrimitives.TryWrite(Reserve(5), value, out var length);
        _position += length;
    }

    internal void WriteDateTime(DateTime value)
    {
        var length = DateTimeFormat.Write(value, Reserve(DateTimeFormat.MaxLength));
        _position += length;
    }

    internal void WriteTimestamp(DateTime utc)
    {
        MessagePackPrimitives.TryWrite(Reserve(15), utc, out var length);
        _position += length;
    }

    internal void WriteBinary(scoped ReadOnlySpan<byte> bytes)
    {
        MessagePackPrimitives.TryWriteBinHeader(Reserve(MaxHeader + bytes.Length), (uint)bytes.Length, out var length);
        _position += length;
        WriteRaw(bytes);
    }

    internal void WriteExtension(sbyte type, scoped ReadOnlySpan<byte> bytes)
    {
        MessagePackPrimitives.TryWriteExtensionHeader(Reserve(MaxHeader + 1), new ExtensionHeader(type, (uint)bytes.Length), out var length);
        _position += length;
        WriteRaw(bytes);
    }

    internal void WriteNil() => WriteCode(MessagePackCode.Nil);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void WriteHeader(bool isMap, int count)
    {
        if (count < 16)
        {
            WriteCode((byte)((isMap ? MessagePackCode.MinFixMap : MessagePackCode.MinFixArray) | count));
        }
        else
        {
            WriteLongHeader(isMap, (uint)count);
        }
    }

    /// <summary>Writes what comes before an object's members, and returns the layout for them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal MemberLayout BeginObject(MemberLayout layout)
    {
        if (ExpectsRepeats)
        {
            _omitted ??= (_output as IOmitsNames)?.BeginOmitting();
            ExpectsRepeats = false;
        }

        var number = _omitted is null || layout.ByPosition is null ? -1 : _omitted.Add(layout);
        if (number < 0)
        {
            WriteHeader(!layout.HasKeys, layout.Count);
            return layout;
        }

        BinaryPrimitives.WriteUInt16LittleEndian(Reserve(2), (ushort)(OmittedNames.Marker | (number << 8)));
        _position += 2;
        return layout.ByPosition!;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Enter()
    {
        if (++Depth > MessagePath.MaxDepth)
        {
            throw MessagePath.TooDeep();
        }
    }

    internal void Leave() => Depth--;

    /// <summary>Passes on what has been written, and returns the output, to which others can then write.</summary>
    internal IBufferWriter<byte> Flush()
    {
        if (_position > 0)
        {
            _output.Advance(_position);
        }

        _buffer = default;
        _position = 0;
        return _output;
    }

    private void WriteLongHeader(bool isMap, uint count)
    {
        var span = Reserve(MaxHeader);
        _ = isMap ? MessagePackPrimitives.TryWriteMapHeader(span, count, out var length) : MessagePackPrimitives.TryWriteArrayHeader(span, count, out length);
        _position += length;
    }

    internal void WriteRaw(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        _position += bytes.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void WriteCode(byte code)
    {
        Reserve(1)[0] = code;
        _position++;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Reserve(int length)
    {
        if (_buffer.Length - _position < length)
        {
            Grow(length);
        }

        return _buffer[_position..];
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Grow(int length) => _buffer = Flush().GetSpan(length);
}
