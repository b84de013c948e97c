using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Input;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.JsonForms;

/// <summary>The forms of numbers, texts and times.</summary>
internal static class ScalarForms
{
    public static readonly ScalarForm Text = new TextForm("string", format: null);
    public static readonly ScalarForm Bytes = new BytesForm();
    public static readonly ScalarForm Boolean = new BooleanForm();
    public static readonly ScalarForm Int32 = new IntegerForm(int.MinValue, int.MaxValue, "int32");
    public static readonly ScalarForm Single =
        new Of<float>("single", "number", "float", "a number", JsonNumbers.ReadFloat<float>, WriteFloat);
    public static readonly ScalarForm Double = new DoubleForm();

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    private static readonly Dictionary<Type, ScalarForm> ByType = new()
    {
        [typeof(string)] = Text,
        [typeof(Uri)] = new TextForm("uri-reference", "uri-reference"),
        [typeof(Version)] = new TextForm("version", format: null),
        [typeof(bool)] = Boolean,
        [typeof(sbyte)] = new IntegerForm(sbyte.MinValue, sbyte.MaxValue, "int8"),
        [typeof(byte)] = new IntegerForm(0, byte.MaxValue, "uint8"),
        [typeof(short)] = new IntegerForm(short.MinValue, short.MaxValue, "int16"),
        [typeof(ushort)] = new IntegerForm(0, ushort.MaxValue, "int32"),
        [typeof(int)] = Int32,
        [typeof(uint)] = new IntegerForm(0, uint.MaxValue, "int64"),
        [typeof(long)] = new IntegerForm(long.MinValue, long.MaxValue, "int64"),
        [typeof(ulong)] = new IntegerForm(0, ulong.MaxValue, "uint64"),
        [typeof(BigInteger)] = new Huge<BigInteger>("bigint", "a whole number"),
        [typeof(Int128)] = new Huge<Int128>("int128", "a whole number"),
        [typeof(UInt128)] = new Huge<UInt128>("uint128", "a whole number from 0"),
        [typeof(double)] = Double,
        [typeof(float)] = Single,
        [typeof(Half)] = new Of<Half>(
            "half", "number", "float", "a number", JsonNumbers.ReadFloat<Half>, static (json, value) => WriteFloat(json, (double)value)),
        [typeof(decimal)] = new Of<decimal>(
            "decimal", "number", "decimal", "a number",
            JsonNumbers.ReadDecimal, static (json, value) => json.WriteNumberValue(value), TryGetDecimal),
        [typeof(char)] = new Of<char>(
            "char", "string", format: null, "one character",
            static text => new(char.Parse(text)), static (json, value) => json.WriteStringValue([value])),
        [typeof(Rune)] = new Of<Rune>(
            "rune", "string", format: null, "one character", ReadRune, static (json, value) => json.WriteStringValue(value.ToString())),
        [typeof(DateTime)] = DateTimeForm.Default,
        [typeof(DateTimeOffset)] = new Of<DateTimeOffset>(
            "timestamp-offset", "string", "date-time", "a date and time such as \"2026-01-31T12:00:00+01:00\"",
            JsonTimes.ReadWithOffset, static (json, value) => json.WriteStringValue(value), TryGetWithOffset),
        [typeof(TimeSpan)] = new Of<TimeSpan>(
            "duration", "string", format: null, "a duration such as \"30s\", \"00:00:01.5\" or \"1.12:00:00\"",
            JsonTimes.ReadDuration, static (json, value) => json.WriteStringValue(value.ToString("c"))),
        [typeof(TimeOnly)] = new Of<TimeOnly>(
            "time", "string", "time", "a time such as \"12:30:00\"",
            JsonTimes.ReadTimeOfDay, static (json, value) => json.WriteStringValue(value.ToString("O", Invariant))),
        [typeof(DateOnly)] = new Of<DateOnly>(
            "date", "string", "date", "a date such as \"2026-01-31\"",
            static text => new(DateOnly.ParseExact(text, "O", Invariant)),
            static (json, value) => json.WriteStringValue(value.ToString("O", Invariant))),
        [typeof(Guid)] = new Of<Guid>(
            "uuid", "string", "uuid", "a UUID such as \"0f8fad5b-d9cb-469f-a165-70867728950e\"",
            static text => new(Guid.Parse(text)), static (json, value) => json.WriteStringValue(value), TryGetGuid),
        [typeof(byte[])] = Bytes,
        [typeof(Memory<byte>)] = Bytes,
        [typeof(ReadOnlyMemory<byte>)] = Bytes,
    };

    /// <summary>A description gives the range of an integer with keywords, or not at all.</summary>
    private static readonly Dictionary<string, ScalarForm> ByName = ByType.Values.Where(static s => s is not (IntegerForm or TextForm))
        .Concat([new Huge<long>("integer", "a whole number"), new Huge<ulong>("unsigned", "a whole number from 0")])
        .Append(DateTimeForm.Preserved)
        .Distinct()
        .ToDictionary(static s => s.Name, StringComparer.Ordinal);

    private delegate bool TryGet<T>(in Utf8JsonReader json, out T value);

    /// <summary>Returns the form that a type has in the current contract.</summary>
    public static ScalarForm? Find(Type type)
    {
        if (type == typeof(DateTime) && MessageOptions.Current.PreserveDateTime)
        {
            return DateTimeForm.Preserved;
        }

        return ByType.GetValueOrDefault(type);
    }

    public static ScalarForm? Find(string? name) => name is null ? null : ByName.GetValueOrDefault(name);

    private static Reading<Rune> ReadRune(string text) =>
        Rune.GetRuneAt(text, 0) is var rune && rune.Utf16SequenceLength == text.Length ? new(rune) : Reading.Refuse<Rune>("");

    private static bool TryGetDecimal(in Utf8JsonReader json, out decimal value)
    {
        value = 0;
        return json is { TokenType: JsonTokenType.Number, ValueSpan.Length: <= 20 }
            && !json.ValueSpan.ContainsAny("eE"u8)
            && json.TryGetDecimal(out value);
    }

    /// <summary>Without an offset, the reader would take that of the machine.</summary>
    private static bool TryGetWithOffset(in Utf8JsonReader json, out DateTimeOffset value)
    {
        value = default;
        return json.TokenType == JsonTokenType.String
            && json.ValueSpan is [.., (byte)'Z'] or [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _]
            && json.TryGetDateTimeOffset(out value);
    }

    private static bool TryGetGuid(in Utf8JsonReader json, out Guid value)
    {
        value = default;
        return json is { TokenType: JsonTokenType.String, ValueIsEscaped: false } && json.TryGetGuid(out value);
    }

    /// <summary>JSON has no infinity, so that's a text.</summary>
    private static void WriteFloat<T>(Utf8JsonWriter json, T value)
        where T : INumberBase<T>
    {
        Span<byte> digits = stackalloc byte[32];
        value.TryFormat(digits, out var length, format: default, CultureInfo.InvariantCulture);
        if (T.IsFinite(value))
        {
            json.WriteRawValue(digits[..length], skipInputValidation: true);
        }
        else
        {
            json.WriteStringValue(digits[..length]);
        }
    }

    /// <summary>A type that the serializer of all calls writes and reads.</summary>
    /// <param name="tryGet">Reads the spellings of System.Text.Json.</param>
    private class Of<T>(
        string name, string kind, string? format, string expected,
        Func<string, Reading<T>> parse, Action<Utf8JsonWriter, T> write, TryGet<T>? tryGet = null)
        : ScalarForm(name, kind, format, expected)
    {
        public override Reading<bool> Parse(string text, PayloadWriter payload)
        {
            try
            {
                return parse(text).Select(value => Serialize(value, payload));
            }
            catch (Exception e) when (e is FormatException or OverflowException or ArgumentException)
            {
                return base.Parse(text, payload);
            }
        }

        public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) =>
            write(json, Deserialize(ref payload));

        protected virtual T Deserialize(ref MessageReader payload)
        {
            var rest = payload.Rest;
            var value = MessagePackRpcSerializer.Default.Deserialize<T>(ref rest);
            payload.Advance(payload.Rest.Length - rest.Length);
            return value;
        }

        protected virtual bool Serialize(T value, PayloadWriter payload)
        {
            MessagePackRpcSerializer.Default.Serialize(payload.Buffer, value);
            return true;
        }

        protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload) =>
            tryGet is not null && payload.Dialect.ReadsLikeSystemTextJson && tryGet(json, out var value) && Serialize(value, payload);
    }

    private sealed class DoubleForm() : Of<double>(
        "number", "number", "double", "a number", JsonNumbers.ReadFloat<double>, WriteFloat, TryGetExact)
    {
        private const int ExactDigits = 15;

        protected override double Deserialize(ref MessageReader payload) => payload.ReadDouble();

        protected override bool Serialize(double value, PayloadWriter payload)
        {
            MessagePackPrimitives.TryWrite(payload.Buffer.GetSpan(9), value, out var length);
            payload.Buffer.Advance(length);
            return true;
        }

        private static bool TryGetExact(in Utf8JsonReader json, out double value)
        {
            value = 0;
            var text = json.ValueSpan;
            return json.TokenType == JsonTokenType.Number && json.TryGetDouble(out value) && double.IsFinite(value)
                && (value != 0 || text.Length == 1) && (text.Length <= ExactDigits || text.Contains((byte)'.'));
        }
    }

    private sealed class BooleanForm() : Of<bool>(
        "boolean", "boolean", format: null, "true or false",
        static text => new(bool.Parse(text)), static (json, value) => json.WriteBooleanValue(value))
    {
        protected override bool Deserialize(ref MessageReader payload) => payload.ReadBoolean();

        protected override bool Serialize(bool value, PayloadWriter payload)
        {
            payload.Buffer.Write([value ? MessagePackCode.True : MessagePackCode.False]);
            return true;
        }

        protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload) =>
            json.TokenType is JsonTokenType.True or JsonTokenType.False && Serialize(json.GetBoolean(), payload);
    }

    /// <summary>An integer whose range only its type knows.</summary>
    private sealed class Huge<T>(string name, string expected) : Of<T>(
        name, "integer", format: null, expected,
        static text => new(T.Parse(text, Invariant)), static (json, value) => json.WriteRawValue(Digits(value)))
        where T : IBinaryInteger<T>
    {
        public override Reading<bool> Parse(string text, PayloadWriter payload) =>
            base.Parse(payload.Dialect.ReadsLikeSystemTextJson ? text : JsonNumbers.ToWhole(text), payload);

        public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
        {
            if (dialect.WritesWideIntegersAsText)
            {
                json.WriteStringValue(Digits(Deserialize(ref payload)));
            }
            else
            {
                base.WriteValue(ref payload, json, dialect);
            }
        }

        /// <summary>The time to convert a number to decimal digits grows faster than its length, which a peer chooses.</summary>
        private static string Digits(T value) =>
            value.GetByteCount() <= 4096 ? Format(value) : throw new RpcSerializationException("A number has more than 4,096 bytes.");
    }

    private sealed class TextForm(string name, string? format) : ScalarForm(name, "string", format, "a text")
    {
        public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) =>
            json.WriteStringValue(payload.ReadUtf8());

        public override void WriteKey(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) =>
            json.WritePropertyName(payload.ReadUtf8());

        protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload)
        {
            if (!IsString(json))
            {
                return false;
            }

            var start = payload.Buffer.Count;
            try
            {
                payload.Buffer.Advance(json.CopyString(payload.Buffer.GetSpan(json.ValueSpan.Length)));
            }
            catch (InvalidOperationException)
            {
                throw payload.Error(json.TokenStartIndex, payload.Dialect.NotUnicode);
            }

            payload.InsertHeader(start, MessagePackType.String, payload.Buffer.Count - start);
            return true;
        }
    }

    private sealed class BytesForm() : Of<byte[]>(
        "binary", "string", "byte", "bytes as base64", static text => new(Convert.FromBase64String(text)), write: null!)
    {
        public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) =>
            json.WriteBase64StringValue(payload.ReadBinary());

        protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload)
        {
            if (!IsString(json) || !payload.Dialect.ReadsLikeSystemTextJson)
            {
                return false;
            }

            var text = json.ValueIsEscaped ? Encoding.UTF8.GetBytes(payload.GetText(json)) : json.ValueSpan;
            var status = Base64.DecodeFromUtf8(text, payload.Buffer.GetSpan(text.Length), out _, out var length);
            payload.Buffer.Advance(status == OperationStatus.Done ? length : throw payload.Unexpected(json, Expected));
            payload.InsertHeader(payload.Buffer.Count - length, MessagePackType.Binary, length);
            return true;
        }
    }
}
