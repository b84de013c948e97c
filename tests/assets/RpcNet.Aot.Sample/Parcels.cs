using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf.WellKnownTypes;

namespace RpcNet.Aot.Sample;

[RpcService("post.Parcels")]
internal interface IParcels
{
    Task<Parcel> EchoAsync(Parcel parcel, CancellationToken cancellationToken);
}

#pragma warning disable RPCNET036 // The sample checks what 'object' carries.
internal sealed record Parcel(Struct Protobuf, Waybill Listed, Barcode Converted, object? Untyped);
#pragma warning restore RPCNET036

internal sealed record Waybill(string Address, (int Width, int Height) Size);

[RpcJson, JsonConverter(typeof(Converter))]
internal readonly record struct Barcode(long Digits)
{
    internal sealed class Converter : JsonConverter<Barcode>
    {
        public override Barcode Read(ref Utf8JsonReader reader, System.Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Barcode value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Digits);
    }
}

[RpcJson, JsonSerializable(typeof(Waybill))]
internal sealed partial class ParcelJson : JsonSerializerContext;

/// <summary>Sends types that have a serializer of their own, and a value that's declared as object.</summary>
internal sealed class Parcels : IParcels
{
    public static async Task CheckAsync(IParcels client, RpcInvoker channel, Action<string, bool> check)
    {
        var untyped = new Dictionary<string, decimal[]> { ["a"] = [1.5m] };
        var sent = new Parcel(new() { Fields = { ["a"] = Value.ForNumber(1) } }, new("here", (1, 2)), new(3), untyped);

        // Only large protobuf messages are scanned before they're parsed.
        sent.Protobuf.Fields["b"] = Value.ForString(new string('b', 20_000));
        var copy = await client.EchoAsync(sent, default);
        check("protobuf and JSON", copy with { Untyped = untyped } == sent);
        check("object", copy.Untyped is Dictionary<string, decimal[]> map && map["a"] is [1.5m]);
        var description = await Descriptions.RpcServerDescription.GetAsync(channel, "post.Parcels");
        check("protobuf's schema", description.Json.GetRawText().Contains("1 map message string", StringComparison.Ordinal));
    }

    public Task<Parcel> EchoAsync(Parcel parcel, CancellationToken cancellationToken) => Task.FromResult(parcel);
}
