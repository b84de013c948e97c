using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RpcNet.Messages;

/// <summary>Keeps System.Text.Json from converting a time with an offset to this machine's time zone. The JSON is the same.</summary>
internal sealed class ClockTimeJsonConverter : JsonConverter<DateTime>
{
    public static ClockTimeJsonConverter Instance { get; } = new();

    private static JsonConverter<DateTime> Standard => JsonMetadataServices.DateTimeConverter;

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) => writer.WriteStringValue(value);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        Standard.WriteAsPropertyName(writer, value, options);

    public override DateTime ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.GetString();
        if (ClockTime.TryParse(Encoding.UTF8.GetBytes(text ?? ""), out var usual))
        {
            return usual.SameClock;
        }

        // System.Text.Json has more spellings, such as a time without seconds.
        var time = reader.TokenType == JsonTokenType.PropertyName
            ? Standard.ReadAsPropertyName(ref reader, typeToConvert, options)
            : reader.GetDateTime();
        if (time.Kind == DateTimeKind.Local)
        {
            return DateTime.SpecifyKind(DateTimeOffset.Parse(text!, CultureInfo.InvariantCulture).DateTime, DateTimeKind.Local);
        }

        return time;
    }
}
