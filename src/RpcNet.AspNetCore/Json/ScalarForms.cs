using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Nerdbank.MessagePack;
using RpcNet.Descriptions.Internal;
using RpcNet.Framing;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>The forms of numbers, texts and times. Usual spellings take a short way; the others go to the tool's readers, which explain refusals.</summary>
internal static class ScalarForms
{
    /// <summary>The time to read a number grows faster than its length.</summary>
    private const int MaxTextBytes = 4096;

    private static readonly Dictionary<Type, JsonForm> ByType = new()
    {
        [typeof(string)] = new Text(format: null),
        [typeof(Uri)] = new Text("uri-reference"),
        [typeof(Version)] = new Text(format: null),
        [typeof(bool)] = new Flag(),
        [typeof(sbyte)] = new Integer(sbyte.MinValue, (ulong)sbyte.MaxValue, "int8"),
        [typeof(byte)] = new Integer(0, byte.MaxValue, "uint8"),
        [typeof(short)] = new Integer(short.MinValue, (ulong)short.MaxValue, "int16"),
        [typeof(ushort)] = new Integer(0, ushort.MaxValue, "int32"),
        [typeof(int)] = new Integer(int.MinValue, int.MaxValue, "int32"),
        [typeof(uint)] = new Integer(0, uint.MaxValue, "int64"),
        [typeof(long)] = new Integer(long.MinValue, long.MaxValue, "int64"),
        [typeof(ulong)] = new Integer(0, ulong.MaxValue, "uint64"),
        [typeof(double)] = new Real(),
        [typeof(float)] = new Other("single", "number", "float"),
        [typeof(Half)] = new Other("half", "number", "float"),
        [typeof(decimal)] = new Usual<decimal>("decimal", "number", "decimal", TryGetDecimal),
        [typeof(BigInteger)] = new Huge("bigint"),
        [typeof(Int128)] = new Huge("int128"),
        [typeof(UInt128)] = new Huge("uint128"),
        [typeof(char)] = new Other("char", "string", format: null),
        [typeof(Rune)] = new Other("rune", "string", format: null),
        [typeof(DateTime)] = new Usual<DateTime>("timestamp", "string", "date-time", TryGetUtc),
        [typeof(DateTimeOffset)] = new Usual<DateTimeOffset>("timestamp-offset", "string", "date-time", TryGetWithOffset),
        [typeof(TimeSpan)] = new Other("duration", "string", format: null),
        [typeof(TimeOnly)] = new Other("time", "string", "time"),
        [typeof(DateOnly)] = new Other("date", "string", "date"),
        [typeof(Guid)] = new Usual<Guid>("uuid", "string", "uuid", TryGetGuid),
        [typeof(byte[])] = new Bytes(),
        [typeof(Memory<byte>)] = new Bytes(),
        [typeof(ReadOnlyMemory<byte>)] = new Bytes(),
    };

    private delegate bool TryGet<T>(in Utf8JsonReader json, out T value);

    public static JsonForm? Find(Type type) => ByType.GetValueOrDefault(type);

    public static void WriteInteger(PooledBufferWriter payload, Int128 number)
    {
        _ = number > long.MaxValue
            ? MessagePackPrimitives.TryWrite(payload.GetSpan(9), (ulong)number, out var length)
            : MessagePackPrimitives.TryWrite(payload.GetSpan(9), (long)number, out length);
        payload.Advance(length);
    }

    public static Int128 ReadInteger(ref MessageReader payload) => payload.NextCode == MessagePackCode.UInt64 ? payload.ReadUInt64() : payload.ReadInt64();

    private static bool IsString(in Utf8JsonReader json) => json.TokenType is JsonTokenType.String or JsonTokenType.PropertyName;

    private static bool TryGetDecimal(in Utf8JsonReader json, out decimal value)
    {
        value = 0;
        return json is { TokenType: JsonTokenType.Number, ValueSpan.Length: <= 20 } && !json.ValueSpan.ContainsAny("eE"u8) && json.TryGetDecimal(out value);
    }

    private static bool TryGetUtc(in Utf8JsonReader json, out DateTime value)
    {
        value = default;
        return json is { TokenType: JsonTokenType.String, ValueSpan: [.., (byte)'Z'] } && json.TryGetDateTime(out value);
    }

    /// <summary>Without an offset, the reader would take that of the machine.</summary>
    private static bool TryGetWithOffset(in Utf8JsonReader json, out DateTimeOffset value)
    {
        value = default;
        return json is { TokenType: JsonTokenType.String, ValueSpan: [.., (byte)'Z'] or [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _] } && json.TryGetDateTimeOffset(out value);
    }

    private static bool TryGetGuid(in Utf8JsonReader json, out Guid value)
    {
        value = default;
        return json is { TokenType: JsonTokenType.String, ValueIsEscaped: false } && json.TryGetGuid(out value);
    }

    private static JsonObject CreateSchema(string type, string? format) => format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };

    /// <summary>Writes a str32 or bin32 whose bytes are in place already.</summary>
    private static void EndBytes(PooledBufferWriter payload, Span<byte> span, byte code, int length)
    {
        span[0] = code;
        BinaryPrimitives.WriteInt32BigEndian(span[1..], length);
        payload.Advance(5 + length);
    }

    private sealed class Text(string? format) : JsonForm
    {
        public override bool IsText => true;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            if (!IsString(json))
            {
                throw JsonInputException.Unexpected(json, "a text");
            }

            var span = payload.GetSpan(5 + json.ValueSpan.Length);
            try
            {
                EndBytes(payload, span, MessagePackCode.Str32, json.CopyString(span[5..]));
            }
            catch (InvalidOperationException)
            {
                throw JsonInputException.NotUnicode();
            }
        }

        public override JsonObject Describe(SchemaSet schemas) => CreateSchema("string", format);

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json) => json.WriteStringValue(payload.ReadUtf8());
    }

    private sealed class Bytes : JsonForm
    {
        public override bool IsText => true;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            var text = !IsString(json) ? "?"u8 : json.ValueIsEscaped ? Encoding.UTF8.GetBytes(GetText(json)) : json.ValueSpan;
            var span = payload.GetSpan(5 + text.Length);
            EndBytes(payload, span, MessagePackCode.Bin32, System.Buffers.Text.Base64.DecodeFromUtf8(text, span[5..], out _, out var length) == OperationStatus.Done
                ? length
                : throw JsonInputException.Unexpected(json, "bytes as base64"));
        }

        public override JsonObject Describe(SchemaSet schemas) => CreateSchema("string", "byte");

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json) => json.WriteBase64StringValue(payload.ReadBinary());
    }

    private sealed class Flag : JsonForm
    {
        public override bool IsText => true;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            var value = json.TokenType == JsonTokenType.True;
            payload.Write(json.TokenType is JsonTokenType.True or JsonTokenType.False || (json.TokenType == JsonTokenType.PropertyName && bool.TryParse(GetText(json), out value))
                ? [value ? MessagePackCode.True : MessagePackCode.False]
                : throw JsonInputException.Unexpected(json, "true or false"));
        }

        public override JsonObject Describe(SchemaSet schemas) => CreateSchema("boolean", format: null);

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json) => json.WriteBooleanValue(payload.ReadBoolean());
    }

    /// <summary>Types of 64 bits are written as texts, since JavaScript would round them.</summary>
    private sealed class Integer(long least, ulong most, string format) : JsonForm
    {
        public override bool IsText => true;

        private bool IsWide => most > uint.MaxValue;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            Int128? number = json.TokenType == JsonTokenType.Number && json.TryGetInt64(out var usual) ? usual
                : (IsString(json) || json.TokenType == JsonTokenType.Number) && json.ValueSpan.Length <= MaxTextBytes
                    && Int128.TryParse(JsonNumbers.ToWhole(GetText(json)), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var other) ? other
                : null;
            WriteInteger(payload, number >= least && number <= most
                ? number.Value
                : throw JsonInputException.Unexpected(json, FormattableString.Invariant($"a whole number from {least} to {most}")));
        }

        /// <remarks>If the schema also allowed an integer, Kiota would expect one, and silently read the text as null.</remarks>
        public override JsonObject Describe(SchemaSet schemas) => CreateSchema(IsWide ? "string" : "integer", format);

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
        {
            if (!IsWide)
            {
                json.WriteNumberValue(payload.ReadInt64());
                return;
            }

            Span<byte> digits = stackalloc byte[24];
            Utf8.TryWrite(digits, CultureInfo.InvariantCulture, $"{ReadInteger(ref payload)}", out var length);
            json.WriteStringValue(digits[..length]);
        }
    }

    private class Other(string name, string type, string? format) : JsonForm
    {
        private readonly Scalar _scalar = Scalar.Find(name)!;

        public override bool IsText => true;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            if (!(IsString(json) || (json.TokenType == JsonTokenType.Number && type != "string")) || json.ValueSpan.Length > MaxTextBytes)
            {
                throw JsonInputException.Unexpected(json, _scalar.Expected);
            }

            if (_scalar.Write(payload, GetText(json)) is { IsValid: false } refused)
            {
                throw JsonInputException.Unexpected(json, _scalar.Expected, refused.Problem);
            }
        }

        public override JsonObject Describe(SchemaSet schemas) => CreateSchema(type, format);

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
        {
            var rest = payload.Rest;
            _scalar.Read(ref rest, json);
            payload.Advance(payload.Rest.Length - rest.Length);
        }
    }

    private sealed class Usual<T>(string name, string type, string format, TryGet<T> tryGet) : Other(name, type, format)
    {
        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            if (tryGet(json, out var value))
            {
                MessagePackRpcSerializer.Default.Serialize(payload, value);
            }
            else
            {
                base.Read(ref json, payload);
            }
        }
    }

    private sealed class Real() : Other("number", "number", "double")
    {
        private const int ExactDigits = 15;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
        {
            if (json.TokenType == JsonTokenType.Number && json.TryGetDouble(out var value) && double.IsFinite(value)
                && (value != 0 || json.ValueSpan.Length == 1) && (json.ValueSpan.Length <= ExactDigits || json.ValueSpan.Contains((byte)'.')))
            {
                MessagePackPrimitives.TryWrite(payload.GetSpan(9), value, out var length);
                payload.Advance(length);
            }
            else
            {
                base.Read(ref json, payload);
            }
        }

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
        {
            if (payload.ReadDouble() is var value && double.IsFinite(value))
            {
                json.WriteNumberValue(value);
            }
            else
            {
                json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
            }
        }
    }

    /// <summary>An integer of more than 64 bits, which is written as a text.</summary>
    private sealed class Huge(string name) : JsonForm
    {
        private readonly Other _number = new(name, "integer", format: null);

        public override bool IsText => true;

        public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload) => _number.Read(ref json, payload);

        public override JsonObject Describe(SchemaSet schemas) => new() { ["type"] = "string", ["pattern"] = "^-?[0-9]+$" };

        protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json) => json.WriteStringValue(ToText(_number, ref payload));
    }
}
