namespace RpcNet.Messages;

/// <summary>Reads protobuf's encoding: https://protobuf.dev/programming-guides/encoding/.</summary>
internal static class ProtobufWire
{
    public const int Varint = 0, Fixed64 = 1, Delimited = 2, StartGroup = 3, EndGroup = 4, Fixed32 = 5;

    /// <summary>Compares the numbers of fields, which a sender chooses.</summary>
    public static IEqualityComparer<int> Numbers { get; } = new KeyComparer<int>(new ScalarCodec<int>());

    public static int WireTypeOf(string type) => type switch
    {
        "string" or "bytes" or "message" or [.., '?'] => Delimited,
        "double" or "fixed64" or "sfixed64" => Fixed64,
        "float" or "fixed32" or "sfixed32" => Fixed32,
        "group" => StartGroup,
        _ => Varint,
    };

    public static Value Read(ref ReadOnlyMemory<byte> rest, ulong tag)
    {
        var wireType = (int)(tag & 7);
        var bits = wireType is Varint or Delimited ? ReadVarint(ref rest) : 0;
        var length = wireType switch { Fixed32 => 4UL, Fixed64 => 8UL, Delimited => bits, > Fixed32 => throw Invalid(), _ => 0UL };
        var bytes = length <= (ulong)rest.Length ? rest[..(int)length] : throw Invalid();
        rest = rest[bytes.Length..];
        for (var i = 0; wireType != Delimited && i < bytes.Length; i++)
        {
            bits |= (ulong)bytes.Span[i] << (8 * i);
        }

        return new((int)(tag >> 3), wireType, bits, bytes);
    }

    public static ulong ReadVarint(ref ReadOnlyMemory<byte> rest)
    {
        var last = rest.Span.IndexOfAnyInRange((byte)0, (byte)0x7F);
        var value = last is >= 0 and < 10 ? 0UL : throw Invalid();
        for (var i = 0; i <= last; i++)
        {
            value |= (rest.Span[i] & 0x7FUL) << (7 * i);
        }

        rest = rest[(last + 1)..];
        return value;
    }

    public static InvalidDataException Invalid() => new("The bytes aren't a protobuf message");

    public readonly record struct Value(int Number, int WireType, ulong Bits, ReadOnlyMemory<byte> Bytes);
}
