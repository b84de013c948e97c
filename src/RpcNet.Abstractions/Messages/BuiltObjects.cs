using System.Buffers;
using System.Buffers.Binary;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>
/// The objects that this thread has built while it converted JSON to MessagePack. A codec returns such an object as it is, until this is
/// disposed. The object's map begins with its number, in an entry that other readers skip as an unknown member.
/// </summary>
internal readonly ref struct BuiltObjects
{
    private const int MapHeaderBytes = 5;

    [ThreadStatic]
    private static List<object>? _current;

    private readonly List<object>? _outer;

    public BuiltObjects()
    {
        _outer = _current;
        _current = [];
    }

    /// <summary>The entry's name, and the code of its value.</summary>
    private static ReadOnlySpan<byte> Entry => [MessagePackCode.MinFixStr + 1, 0, MessagePackCode.Int32];

    /// <summary>Keeps an object, and begins its map.</summary>
    /// <param name="output">The MessagePack.</param>
    /// <param name="built">The object.</param>
    /// <param name="count">The number of members that follow.</param>
    public static void WriteHeader(IBufferWriter<byte> output, object built, int count)
    {
        Span<byte> header = stackalloc byte[MapHeaderBytes + Entry.Length + sizeof(int)];
        header[0] = MessagePackCode.Map32;
        Entry.CopyTo(header[MapHeaderBytes..]);
        BinaryPrimitives.WriteInt32BigEndian(header[1..], count + 1);
        BinaryPrimitives.WriteInt32BigEndian(header[^sizeof(int)..], _current!.Count);
        output.Write(header);
        _current.Add(built);
    }

    /// <summary>Reads a map with the longest header, if it stands for a built object. Returns null for any other.</summary>
    public static object? Read(ref MessageReader reader)
    {
        if (_current is null || !reader.Ahead[MapHeaderBytes..].StartsWith(Entry))
        {
            return null;
        }

        var number = BinaryPrimitives.ReadInt32BigEndian(reader.Ahead[(MapHeaderBytes + Entry.Length)..]);
        reader.Skip();
        return _current[number];
    }

    public void Dispose() => _current = _outer;
}
