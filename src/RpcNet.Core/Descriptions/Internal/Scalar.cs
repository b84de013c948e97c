using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using RpcNet.Input;
using RpcNet.Serialization;

namespace RpcNet.Descriptions.Internal;

/// <summary>A type whose JSON is a text or a number, and whose MessagePack is something else. The serializer of all calls converts it.</summary>
internal abstract class Scalar(string name, string expected)
{
    public static Scalar Bytes { get; } = new Of<byte[]>("binary", "bytes as base64", Convert.FromBase64String, static (json, value) => json.WriteBase64StringValue(value));

    private static readonly Dictionary<string, Scalar> ByName = new Scalar[]
    {
        Bytes,
        new Of<char>("char", "one character", char.Parse, static (json, value) => json.WriteStringValue([value])),
        new Of<Rune>(
            "rune",
            "one character",
            static text => Rune.GetRuneAt(text, 0) is var rune && rune.Utf16SequenceLength == text.Length ? rune : throw new FormatException(),
            static (json, value) => json.WriteStringValue(value.ToString())),
        new Of<DateTime>(
            "timestamp",
            "a date and time such as \"2026-01-31T12:00:00Z\"",
            JsonTimes.ReadUtc,
            static (json, value) => json.WriteStringValue(value)),
        new Of<DateTimeOffset>(
            "timestamp-offset",
            "a date and time such as \"2026-01-31T12:00:00+01:00\"",
            JsonTimes.ReadWithOffset,
            static (json, value) => json.WriteStringValue(value)),
        new Of<TimeSpan>(
            "duration",
            "a duration such as \"30s\", \"00:00:01.5\" or \"1.12:00:00\"",
            JsonTimes.ReadDuration,
            static (json, value) => json.WriteStringValue(value.ToString("c"))),
        new Of<TimeOnly>(
            "time",
            "a time such as \"12:30:00\"",
            JsonTimes.ReadTimeOfDay,
            static (json, value) => json.WriteStringValue(value.ToString("O", CultureInfo.InvariantCulture))),
        new Of<DateOnly>(
            "date",
            "a date such as \"2026-01-31\"",
            static text => DateOnly.ParseExact(text, "O", CultureInfo.InvariantCulture),
            static (json, value) => json.WriteStringValue(value.ToString("O", CultureInfo.InvariantCulture))),
        new Of<Guid>("uuid", "a UUID such as \"0f8fad5b-d9cb-469f-a165-70867728950e\"", Guid.Parse, static (json, value) => json.WriteStringValue(value)),
        new Of<decimal>(
            "decimal",
            "a number",
            JsonNumbers.ReadDecimal,
            static (json, value) => json.WriteNumberValue(value)),
        new Of<BigInteger>("bigint", "a whole number", static text => BigInteger.Parse(text, CultureInfo.InvariantCulture), WriteBigNumber),
        new Of<Int128>("int128", "a whole number", static text => Int128.Parse(text, CultureInfo.InvariantCulture), WriteNumber),
        new Of<UInt128>("uint128", "a whole number from 0", static text => UInt128.Parse(text, CultureInfo.InvariantCulture), WriteNumber),
        new Of<long>(
            "integer",
            "a whole number",
            static text => long.Parse(text, CultureInfo.InvariantCulture),
            static (json, value) => json.WriteNumberValue(value)),
        new Of<ulong>(
            "unsigned",
            "a whole number from 0",
            static text => ulong.Parse(text, CultureInfo.InvariantCulture),
            static (json, value) => json.WriteNumberValue(value)),
        new Of<double>("number", "a number", JsonNumbers.ReadFloat<double>, WriteFloat),
        new Of<float>("single", "a number", JsonNumbers.ReadFloat<float>, WriteFloat),
        new Of<Half>("half", "a number", JsonNumbers.ReadFloat<Half>, static (json, value) => WriteFloat(json, (double)value)),
        new Of<bool>("boolean", "true or false", bool.Parse, static (json, value) => json.WriteBooleanValue(value)),
    }.ToDictionary(static s => s.Name, StringComparer.Ordinal);

    public string Name { get; } = name;

    /// <summary>The end of "expected …".</summary>
    public string Expected { get; } = expected;

    public static Scalar? Find(string? name) => name is null ? null : ByName.GetValueOrDefault(name);

    /// <summary>Writes a text as MessagePack.</summary>
    /// <returns>A problem if it isn't such a value: a sentence that adds to <see cref="Expected"/>, or an empty one.</returns>
    public abstract Reading<bool> Write(IBufferWriter<byte> payload, string text);

    /// <summary>Reads MessagePack and writes it as JSON.</summary>
    /// <exception cref="RpcSerializationException">The payload isn't such a value.</exception>
    public abstract void Read(ref ReadOnlyMemory<byte> payload, Utf8JsonWriter json);

    /// <summary>The time to convert a number to decimal digits grows faster than its length, which a peer chooses.</summary>
    private static void WriteBigNumber(Utf8JsonWriter json, BigInteger value)
    {
        if (value.GetByteCount() > 4096)
        {
            throw new RpcSerializationException("A number has more than 4,096 bytes.");
        }

        WriteNumber(json, value);
    }

    private static void WriteNumber<T>(Utf8JsonWriter json, T value)
        where T : IFormattable => json.WriteRawValue(value.ToString(null, CultureInfo.InvariantCulture));

    /// <summary>JSON has no infinity, so that's a text.</summary>
    private static void WriteFloat<T>(Utf8JsonWriter json, T value)
        where T : INumberBase<T>
    {
        if (T.IsFinite(value))
        {
            WriteNumber(json, value);
        }
        else
        {
            json.WriteStringValue(value.ToString(null, CultureInfo.InvariantCulture));
        }
    }

    private sealed class Of<T>(string name, string expected, Func<string, Reading<T>> read, Action<Utf8JsonWriter, T> write) : Scalar(name, expected)
    {
        public Of(string name, string expected, Func<string, T> parse, Action<Utf8JsonWriter, T> write)
            : this(name, expected, text => new Reading<T>(parse(text)), write)
        {
        }

        public override Reading<bool> Write(IBufferWriter<byte> payload, string text)
        {
            Reading<T> reading;
            try
            {
                reading = read(text);
            }
            catch (Exception e) when (e is FormatException or OverflowException or ArgumentException)
            {
                return Reading.Refuse<bool>("");
            }

            return reading.Select(value =>
            {
                MessagePackRpcSerializer.Default.Serialize(payload, value);
                return true;
            });
        }

        public override void Read(ref ReadOnlyMemory<byte> payload, Utf8JsonWriter json) => write(json, MessagePackRpcSerializer.Default.Deserialize<T>(ref payload));
    }
}
