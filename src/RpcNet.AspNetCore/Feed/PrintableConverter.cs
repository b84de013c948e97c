using System.Text.Json;
using System.Text.Json.Serialization;

namespace RpcNet.AspNetCore.Feed;

/// <summary>Escapes every text of the feed. The page sends only node ids back, and those have nothing to escape.</summary>
internal sealed class PrintableConverter : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(TextEscapes.Escape(value));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WritePropertyName(TextEscapes.Escape(value));
}
