using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;
using RpcNet.Input;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>A type whose JSON is a text, a number or a boolean. Its usual spellings are read without a string.</summary>
/// <param name="name">Its name in descriptions.</param>
/// <param name="kind">Its type in JSON Schema.</param>
/// <param name="format">Its format in OpenAPI; null for none.</param>
/// <param name="expected">The end of "expected …".</param>
internal abstract class ScalarForm(string name, string kind, string? format, string expected) : JsonForm
{
    public string Name => name;

    public string Kind => kind;

    public string? ApiFormat => format;

    public override string Expected => expected;

    public override bool IsText => true;

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        if (TryReadUsual(json, payload))
        {
            return;
        }

        var isOfRightKind = json.TokenType switch
        {
            JsonTokenType.PropertyName => true,
            JsonTokenType.String => kind != "boolean" || !payload.Dialect.ReadsLikeSystemTextJson,
            JsonTokenType.Number => kind != "string",
            _ => false,
        };
        if (!isOfRightKind || json.ValueSpan.Length > payload.Dialect.MaxScalarBytes)
        {
            throw payload.Unexpected(json, expected);
        }

        var reading = Parse(payload.GetText(json), payload);
        if (!reading.IsValid)
        {
            var advice = kind == "number" ? payload.Dialect.NumberAdvice : "";
            throw payload.Unexpected(json, expected, reading.Problem == "" ? advice : reading.Problem);
        }

        if (reading.Warning is { } warning)
        {
            payload.Warn(json, warning);
        }
    }

    /// <summary>Writes a text as MessagePack.</summary>
    /// <returns>A problem if it isn't such a value: a sentence that adds to <see cref="Expected"/>, or an empty one.</returns>
    public virtual Reading<bool> Parse(string text, PayloadWriter payload) => Reading.Refuse<bool>("");

    protected abstract bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload);
}

/// <summary>A whole number of up to 64 bits.</summary>
internal sealed class IntegerForm(Int128 least, Int128 most, string? format = null)
    : ScalarForm("integer", "integer", format, FormattableString.Invariant($"a whole number from {least} to {most}"))
{
    public Int128 Least => least;

    public Int128 Most => most;

    public bool IsWide => most > uint.MaxValue;

    public override Reading<bool> Parse(string text, PayloadWriter payload) =>
        Int128.TryParse(JsonNumbers.ToWhole(text), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        && TryWrite(number, payload)
            ? new(true)
            : base.Parse(text, payload);

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var number = ReadInteger(ref payload);
        if (IsWide && dialect.WritesWideIntegersAsText)
        {
            Span<byte> digits = stackalloc byte[24];
            Utf8.TryWrite(digits, CultureInfo.InvariantCulture, $"{number}", out var length);
            json.WriteStringValue(digits[..length]);
        }
        else if (number < 0)
        {
            json.WriteNumberValue((long)number);
        }
        else
        {
            json.WriteNumberValue((ulong)number);
        }
    }

    protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload) =>
        json.TokenType == JsonTokenType.Number && json.TryGetInt64(out var number) && TryWrite(number, payload);

    private bool TryWrite(Int128 number, PayloadWriter payload)
    {
        var isInRange = number >= Int128.Max(least, long.MinValue) && number <= Int128.Min(most, ulong.MaxValue);
        if (isInRange)
        {
            payload.WriteInteger(number);
        }

        return isInRange;
    }
}
