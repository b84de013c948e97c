using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

/// <summary>Changes nothing, as a converter that only logs or validates.</summary>
public sealed class PassingConverter<T> : JsonConverter<T>
{
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize<T>(ref reader, options);

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, options);
}

/// <summary>Reads null for a value that can't be read.</summary>
public sealed class ForgivingConverter<T> : JsonConverter<T>
{
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var value = reader;
        reader.Skip();
        try
        {
            return JsonSerializer.Deserialize<T>(ref value, options);
        }
        catch (Exception)
        {
            return default;
        }
    }

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, options);
}

/// <summary>Puts a value of any type into an array.</summary>
public sealed class WrappingConverter : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) => true;

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Of<>).MakeGenericType(typeToConvert), options.GetConverter(typeToConvert))!;

    private sealed class Of<T>(JsonConverter<T> inner) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T[]>(ref reader, options)!.Single();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            writer.WriteStartArray();
            inner.Write(writer, value, options);
            writer.WriteEndArray();
        }
    }
}

public sealed class UnixTimeConverter : JsonConverter<DateTime>
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        DateTime.UnixEpoch.AddSeconds(reader.GetInt32());

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        writer.WriteNumberValue((int)(value - DateTime.UnixEpoch).TotalSeconds);
}

public sealed class DashConverter : JsonConverter<string>
{
    public override bool HandleNull => true;

    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        (reader.GetString() ?? "was null") is not "-" and var text ? text : null;

    public override void Write(Utf8JsonWriter writer, string? value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value ?? "-");
}

public sealed class ZeroConverter : JsonConverter<int>
{
    public override int Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.Null ? 0 : reader.GetInt32();

    public override void Write(Utf8JsonWriter writer, int value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
}

public sealed class JsonStringEnumConverterInSnakeCase() : JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower);

/// <summary>Writes the text as it is.</summary>
public sealed class RawConverter : JsonConverter<string>
{
    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonElement.ParseValue(ref reader).GetRawText();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        if (value != "")
        {
            writer.WriteRawValue(value, skipInputValidation: true);
        }
    }
}

[JsonConverter(typeof(Converter))]
public readonly record struct OrderId(int Value)
{
    public sealed class Converter : JsonConverter<OrderId>
    {
        public override OrderId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, OrderId value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Value);
    }
}

[JsonConverter(typeof(Converter))]
public sealed record Cell(int X, int Y)
{
    public sealed class Converter : JsonConverter<Cell>
    {
        public override Cell Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<int[]>(ref reader, options) is [var x, var y] ? new(x, y) : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, Cell value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new[] { value.X, value.Y }, options);

        public override Cell ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString()!.Split('x') is [var x, var y]
                ? new(int.Parse(x, CultureInfo.InvariantCulture), int.Parse(y, CultureInfo.InvariantCulture))
                : throw new JsonException();

        public override void WriteAsPropertyName(Utf8JsonWriter writer, Cell value, JsonSerializerOptions options) =>
            writer.WritePropertyName($"{value.X}x{value.Y}");
    }
}

/// <summary>It overflows the stack in System.Text.Json itself.</summary>
[JsonConverter(typeof(PassingConverter<Endless>))]
public sealed record Endless(int Value);
