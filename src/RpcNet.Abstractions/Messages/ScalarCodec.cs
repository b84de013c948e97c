using System.Numerics;
using System.Text;
using static RpcNet.Messages.ScalarFormats;

namespace RpcNet.Messages;

/// <summary>
/// A number, date or other value with a fixed format (design/wire-protocol.md, section 6). The compiler keeps only the
/// branch for each value type.
/// </summary>
internal sealed class ScalarCodec<T> : MessageCodec<T>
{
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
                writer.WriteDateTime(time);
                break;
            case DateTimeOffset time:
                writer.WriteHeader(isMap: false, 2);
                writer.WriteTimestamp(time.UtcDateTime);
                writer.Write(time.TotalOffsetMinutes);
                break;
            case Guid id:
                WriteGuid(ref writer, id);
                break;
            case decimal number:
                WriteDecimal(ref writer, number);
                break;
            case byte[] bytes:
                writer.WriteBinary(bytes);
                break;
            case ReadOnlyMemory<byte> bytes:
                writer.WriteBinary(bytes.Span);
                break;
            case Memory<byte> bytes:
                writer.WriteBinary(bytes.Span);
                break;
            case DateOnly date:
                writer.Write(date.DayNumber);
                break;
            case TimeOnly time:
                writer.Write(time.Ticks);
                break;
            case Half number:
                writer.WriteSingle((float)number);
                break;
            case Rune rune:
                writer.Write(rune.Value);
                break;
            case Int128 number:
                WriteLarge(ref writer, number, Int128Type);
                break;
            case UInt128 number:
                WriteLarge(ref writer, number, UInt128Type);
                break;
            case BigInteger number:
                WriteLarge(ref writer, number, BigIntegerType);
                break;
            default:
                writer.Write(value is Uri uri ? uri.OriginalString : (value as Version)?.ToString());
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
        : typeof(T) == typeof(DateTime) ? (T)(object)DateTimeFormat.Read(ref reader)
        : typeof(T) == typeof(DateTimeOffset) ? (T)(object)ReadOffset(ref reader)
        : typeof(T) == typeof(Guid) ? (T)(object)ReadGuid(ref reader)
        : typeof(T) == typeof(decimal) ? (T)(object)ReadDecimal(ref reader)
        : typeof(T) == typeof(byte[]) ? (T)(object)ReadBytes(ref reader)!
        : typeof(T) == typeof(ReadOnlyMemory<byte>) ? (T)(object)new ReadOnlyMemory<byte>(ReadBytes(ref reader))
        : typeof(T) == typeof(Memory<byte>) ? (T)(object)new Memory<byte>(ReadBytes(ref reader))
        : typeof(T) == typeof(DateOnly) ? (T)(object)DateOnly.FromDayNumber(reader.ReadInt32())
        : typeof(T) == typeof(TimeOnly) ? (T)(object)new TimeOnly(reader.ReadInt64())
        : typeof(T) == typeof(Half) ? (T)(object)(Half)reader.ReadSingle()
        : typeof(T) == typeof(Rune) ? (T)(object)new Rune(reader.ReadInt32())
        : typeof(T) == typeof(Int128) ? (T)(object)ReadLarge<Int128>(ref reader, Int128Type)
        : typeof(T) == typeof(UInt128) ? (T)(object)ReadLarge<UInt128>(ref reader, UInt128Type)
        : typeof(T) == typeof(BigInteger) ? (T)(object)ReadLarge<BigInteger>(ref reader, BigIntegerType)
        : reader.ReadString() is not { } text ? default!
        : typeof(T) == typeof(Uri) ? (T)(object)new Uri(text, UriKind.RelativeOrAbsolute)
        : (T)(object)new Version(text);

    /// <summary>Types of more than 32 bits fold them in GetHashCode, so that anyone can make them collide.</summary>
    public override int Hash(T value) => value switch
    {
        long number => KeyedHash.Of(number),
        ulong number => KeyedHash.Of(number),
        Int128 number => KeyedHash.Of(number),
        UInt128 number => KeyedHash.Of(number),
        BigInteger number => KeyedHash.OfBigInteger(number),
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
}
