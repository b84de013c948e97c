using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.Framing;

/// <summary>Reads the table of a payload with <see cref="OmittedNames"/>, and puts the names back. It knows no types.</summary>
internal ref struct NameTable
{
    private readonly SerializationContext _context = new();
    private MessagePackReader _reader;
    private Span<byte> _room;

    /// <exception cref="RpcSerializationException">The table is invalid.</exception>
    public NameTable(ReadOnlyMemory<byte> data)
    {
        var reader = new MessagePackReader(data);
        try
        {
            var count = reader.ReadByte() + 1;
            while (Names.Entries.Count < count)
            {
                var start = (int)reader.Consumed;
                reader.Skip(_context);
                Names.Entries.Add(data[start..(int)reader.Consumed]);
            }
        }
        catch (Exception e) when (IsInvalid(e))
        {
            throw new RpcSerializationException("A payload has an invalid table of names.", e);
        }

        Body = data[(int)reader.Consumed..];
    }

    public OmittedNames Names { get; } = new();

    public ReadOnlyMemory<byte> Body { get; }

    public static void Write(PooledBufferWriter buffer, OmittedNames names)
    {
        var writer = new MessagePackWriter(buffer);
        writer.Write(names.Entries.Count - 1);
        writer.Flush();
        names.Entries.ForEach(entry => buffer.Write(entry.Span));
    }

    /// <summary>Returns false unless the body is valid, and fills the target exactly.</summary>
    public bool TryRestore(Span<byte> target)
    {
        _reader = new(Body);
        _room = target;
        try
        {
            while (!_reader.End)
            {
                CopyValue(depth: 0);
            }

            return _room.IsEmpty;
        }
        catch (Exception e) when (IsInvalid(e))
        {
            return false;
        }
    }

    private static bool IsInvalid(Exception error) =>
        error is MessagePackSerializationException or EndOfStreamException or OverflowException or ArgumentException or InvalidDataException;

    private void CopyValue(int depth)
    {
        for (long left = 1; left > 0; left--)
        {
            var start = (int)_reader.Consumed;
            switch (_reader.NextMessagePackType)
            {
                case MessagePackType.Unknown:
                    CopyObject(depth + 1);
                    continue;
                case MessagePackType.Array:
                    left += _reader.ReadArrayHeader();
                    break;
                case MessagePackType.Map:
                    left += 2L * _reader.ReadMapHeader();
                    break;
                default:
                    _reader.Skip(_context);
                    break;
            }

            Put(Body.Span[start..(int)_reader.Consumed]);
        }
    }

    private void CopyObject(int depth)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(depth, MessagePath.MaxDepth);
        _reader.ReadRaw(2);
        var entry = Names.Entries[Body.Span[(int)_reader.Consumed - 1]];
        var names = new MessageReader(entry);
        var count = names.ReadHeader(isMap: false);
        MessagePackPrimitives.TryWriteMapHeader(_room, (uint)count, out var header);
        _room = _room[header..];
        for (var i = 0; i < count; i++)
        {
            var name = names.Ahead;
            names.ReadUtf8();
            Put(name[..^names.Ahead.Length]);
            CopyValue(depth);
        }
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_room);
        _room = _room[bytes.Length..];
    }
}
