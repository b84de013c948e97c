using System.Buffers.Binary;
using System.Buffers.Text;
using System.Numerics;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>
/// The scalars that MessagePack has no type for. Like Nerdbank.MessagePack, the readers also accept little-endian bytes in place
/// of an extension, a decimal as text, and bytes as text or as an array.
/// </summary>
internal static class ScalarFormats
{
    public const sbyte BigIntegerType = 3, Int128Type = 5, UInt128Type = 6;

    private const sbyte GuidType = 2, DecimalType = 4;
    private const int Size = 16, MaxDecimalText = 31;

    public static void WriteGuid(ref MessageWriter writer, Guid id)
    {
        Span<byte> bytes = stackalloc byte[Size];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        writer.WriteExtension(GuidType, bytes);
    }

    public static Guid ReadGuid(ref MessageReader reader) => new(ReadFixed(ref reader, GuidType, out var isExtension), isExtension);

    public static void WriteDecimal(ref MessageWriter writer, decimal number)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(number, bits);
        Span<byte> bytes = stackalloc byte[Size];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bits[3]);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], bits[2]);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], bits[0]);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[12..], bits[1]);
        writer.WriteExtension(DecimalType, bytes);
    }

    public static decimal ReadDecimal(ref MessageReader reader)
    {
        if (reader.NextType == MessagePackType.String)
        {
            var text = reader.ReadUtf8();
            return text.Length <= MaxDecimalText && Utf8Parser.TryParse(text, out decimal number, out var length) && length == text.Length
                ? number
                : throw new InvalidDataException("The string isn't a decimal number");
        }

        // The constructor refuses an invalid scale.
        var bytes = ReadFixed(ref reader, DecimalType, out _);
        return new([Part(bytes, 2), Part(bytes, 3), Part(bytes, 1), Part(bytes, 0)]);

        static int Part(ReadOnlySpan<byte> bytes, int index) => BinaryPrimitives.ReadInt32LittleEndian(bytes[(4 * index)..]);
    }

    /// <summary>Writes an integer of any size. It only becomes an extension beyond 64 bits.</summary>
    public static void WriteLarge<T>(ref MessageWriter writer, T number, sbyte type)
        where T : IBinaryInteger<T>
    {
        if (T.IsNegative(number) && number >= T.CreateSaturating(long.MinValue))
        {
            writer.Write(long.CreateChecked(number));
        }
        else if (T.IsPositive(number) && number <= T.CreateChecked(ulong.MaxValue))
        {
            writer.WriteUInt64(ulong.CreateChecked(number));
        }
        else if (number is BigInteger big)
        {
            writer.WriteExtension(type, big.ToByteArray(isBigEndian: true));
        }
        else
        {
            Span<byte> bytes = stackalloc byte[Size];
            number.WriteBigEndian(bytes);
            writer.WriteExtension(type, bytes);
        }
    }

    public static T ReadLarge<T>(ref MessageReader reader, sbyte type)
        where T : IBinaryInteger<T>
    {
        if (reader.NextType == MessagePackType.Integer)
        {
            return reader.NextCode == MessagePackCode.UInt64 ? T.CreateChecked(reader.ReadUInt64()) : T.CreateChecked(reader.ReadInt64());
        }

        var bytes = type == BigIntegerType
            ? ReadTagged(ref reader, type, out var isExtension)
            : ReadFixed(ref reader, type, out isExtension);
        var isUnsigned = type == UInt128Type;
        return isExtension ? T.ReadBigEndian(bytes, isUnsigned) : T.ReadLittleEndian(bytes, isUnsigned);
    }

    public static DateTimeOffset ReadOffset(ref MessageReader reader) => reader.ReadHeader(isMap: false) == 2
        ? new DateTimeOffset(reader.ReadTimestamp()).ToOffset(TimeSpan.FromMinutes(reader.ReadInt32()))
        : throw new InvalidDataException("Expected a timestamp and an offset");

    public static byte[]? ReadBytes(ref MessageReader reader) => reader.NextType switch
    {
        MessagePackType.String => reader.ReadUtf8().ToArray(),
        MessagePackType.Array => ReadByteArray(ref reader),
        _ => reader.TryReadNil() ? null : Copy(reader.ReadBinary()),
    };

    // ToArray would clear the array first.
    private static byte[] Copy(ReadOnlySpan<byte> bytes)
    {
        var copy = bytes.IsEmpty ? [] : GC.AllocateUninitializedArray<byte>(bytes.Length);
        bytes.CopyTo(copy);
        return copy;
    }

    private static byte[] ReadByteArray(ref MessageReader reader)
    {
        var bytes = new byte[reader.ReadHeader(isMap: false)];
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] = (byte)reader.ReadInteger(byte.MinValue, byte.MaxValue);
        }

        return bytes;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> ReadFixed(scoped ref MessageReader reader, sbyte type, out bool isExtension)
    {
        var bytes = ReadTagged(ref reader, type, out isExtension);
        return bytes.Length == Size ? bytes : throw Mismatch($"{Size} bytes", bytes.Length);
    }

    private static ReadOnlySpan<byte> ReadTagged(scoped ref MessageReader reader, sbyte type, out bool isExtension)
    {
        isExtension = reader.NextType != MessagePackType.Binary;
        if (!isExtension)
        {
            return reader.ReadBinary();
        }

        var bytes = reader.ReadExtension(out var found);
        return found == type ? bytes : throw Mismatch($"the extension {type}", found);
    }

    private static InvalidDataException Mismatch(string expected, int found) =>
        new(FormattableString.Invariant($"Expected {expected}, but found {found}"));
}
