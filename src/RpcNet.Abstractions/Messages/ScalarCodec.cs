using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>
/// A number, date or other value with a fixed format (docs/reference/wire-protocol.md, section 6). Rare types and spellings go to the
/// library. The compiler keeps only the branch for each value type.
/// </summary>
internal sealed class ScalarCodec<T>() : LibraryCodec<T>(static () => MessageShapes.WithoutMembers<T>())
{
    private const sbyte GuidType = 2, DecimalType = 4;

    public override void Write(ref MessageWriter writer, T value)
    {
        switch (value)
        {
            case string text:
                writer.Write(text);
                break;
            case sbyte number:
                writer.Write(number);
                break;
            case byte number:
                writer.Write(number);
                break;
            case short number:
                writer.Write(number);
                break;
            case ushort number:
                writer.Write(number);
                break;
            case char number:
                writer.Write(number);
                break;
            case int number:
                writer.Write(number);
                break;
            case uint number:
                writer.Write(number);
                break;
            case long number:
                writer.Write(number);
                break;
            case double number:
                writer.Write(number);
                break;
            case ulong number:
                writer.WriteUInt64(number);
                break;
            case float number:
                writer.WriteSingle(number);
                break;
            case bool flag:
                writer.Write(flag);
                break;
            case TimeSpan span:
                writer.Write(span.Ticks);
                break;
            case DateTime time:
                writer.WriteTimestamp(time);
                break;
            case DateTimeOffset time:
                writer.WriteHeader(isMap: false, 2);
                writer.WriteTimestamp(time.UtcDateTime);
                writer.Write(time.TotalOffsetMinutes);
                break;
            case Guid id:
                WriteGuid(ref writer, id);
                break;
            case decimal number when BitConverter.IsLittleEndian:
                writer.WriteExtension(DecimalType, MemoryMarshal.AsBytes(new ReadOnlySpan<decimal>(in number)));
                break;
            case byte[] bytes:
                writer.WriteBinary(bytes);
                break;
            case ReadOnlyMemory<byte> bytes:
                writer.WriteBinary(bytes.Span);
                break;
            default:
                base.Write(ref writer, value);
                break;
        }
    }

    public override T Read(ref MessageReader reader) =>
        typeof(T) == typeof(string) ? (T)(object)reader.ReadString()!
        : typeof(T) == typeof(sbyte) ? (T)(object)(sbyte)reader.ReadInteger(sbyte.MinValue, sbyte.MaxValue)
        : typeof(T) == typeof(byte) ? (T)(object)(byte)reader.ReadInteger(byte.MinValue, byte.MaxValue)
        : typeof(T) == typeof(short) ? (T)(object)(short)reader.ReadInteger(short.MinValue, short.MaxValue)
        : typeof(T) == typeof(ushort) ? (T)(object)(ushort)reader.ReadInteger(ushort.MinValue, ushort.MaxValue)
        : typeof(T) == typeof(char) ? (T)(object)(char)reader.ReadInteger(char.MinValue, char.MaxValue)
        : typeof(T) == typeof(int) ? (T)(object)(int)reader.ReadInteger(int.MinValue, int.MaxValue)
        : typeof(T) == typeof(uint) ? (T)(object)(uint)reader.ReadInteger(uint.MinValue, uint.MaxValue)
        : typeof(T) == typeof(long) ? (T)(object)reader.ReadInt64()
        : typeof(T) == typeof(ulong) ? (T)(object)reader.ReadUInt64()
        : typeof(T) == typeof(double) ? (T)(object)reader.ReadDouble()
        : typeof(T) == typeof(float) ? (T)(object)reader.ReadSingle()
        : typeof(T) == typeof(bool) ? (T)(object)reader.ReadBoolean()
        : typeof(T) == typeof(TimeSpan) ? (T)(object)new TimeSpan(reader.ReadInt64())
        : typeof(T) == typeof(DateTime) ? (T)(object)reader.ReadTimestamp()
        : typeof(T) == typeof(DateTimeOffset) && reader.NextCode == MessagePackCode.MinFixArray + 2 ? (T)(object)ReadOffset(ref reader)
        : typeof(T) == typeof(Guid) && IsNext(reader.Ahead, GuidType) ? (T)(object)new Guid(reader.ReadExtension(out _), bigEndian: true)
        : typeof(T) == typeof(decimal) && IsNext(reader.Ahead, DecimalType) ? (T)(object)ToDecimal(reader.ReadExtension(out _))
        : typeof(T) == typeof(byte[]) && reader.NextType == MessagePackType.Binary ? (T)(object)reader.ReadBinary().ToArray()
        : typeof(T) == typeof(ReadOnlyMemory<byte>) && reader.NextType == MessagePackType.Binary ? (T)(object)new ReadOnlyMemory<byte>(reader.ReadBinary().ToArray())
        : base.Read(ref reader);

    /// <summary>Types of more than 32 bits fold them in GetHashCode, so that anyone can make them collide.</summary>
    public override int Hash(T value) => value switch
    {
        long number => KeyedHash.Of(number),
        ulong number => KeyedHash.Of(number),
        Int128 number => KeyedHash.Of(number),
        UInt128 number => KeyedHash.Of(number),
        double number => KeyedHash.OfDouble(number),
        decimal number => KeyedHash.OfDecimal(number),
        Guid id => KeyedHash.Of(id),
        DateTime time => KeyedHash.Of(time.Ticks),
        DateTimeOffset time => KeyedHash.Of(time.UtcTicks),
        TimeSpan span => KeyedHash.Of(span.Ticks),
        TimeOnly time => KeyedHash.Of(time.Ticks),
        Version version => KeyedHash.Of((version.Major, version.Minor, version.Build, version.Revision)),
        _ => base.Hash(value),
    };

    private static bool IsNext(ReadOnlySpan<byte> ahead, sbyte type) => ahead is [MessagePackCode.FixExt16, var found, ..] && found == type;

    private static void WriteGuid(ref MessageWriter writer, Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        writer.WriteExtension(GuidType, bytes);
    }

    private static DateTimeOffset ReadOffset(ref MessageReader reader)
    {
        reader.Advance(1);
        return new DateTimeOffset(reader.ReadTimestamp()).ToOffset(TimeSpan.FromMinutes(reader.ReadInt32()));
    }

    /// <summary>The constructor refuses an invalid scale.</summary>
    private static decimal ToDecimal(ReadOnlySpan<byte> bytes) => new([Part(bytes, 2), Part(bytes, 3), Part(bytes, 1), Part(bytes, 0)]);

    private static int Part(ReadOnlySpan<byte> bytes, int index) => BinaryPrimitives.ReadInt32LittleEndian(bytes[(4 * index)..]);
}
