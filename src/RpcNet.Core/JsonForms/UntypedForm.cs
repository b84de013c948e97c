using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>A value that's declared as object, or has [RpcJson]. Both take JSON as text, and an object gets it as a JsonElement.</summary>
internal sealed class UntypedForm : JsonForm
{
    public static UntypedForm Instance { get; } = new();

    public override string Expected => "a value";

    public override bool IsText => true;

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        // The way through MessagePack checks the JSON, and removes a dialect's comments.
        var start = payload.Buffer.Count;
        (IsString(json) ? ScalarForms.Text : (JsonForm)AnyForm.WithoutNull).Read(ref json, payload);
        var end = payload.Buffer.Count;
        var reader = new MessageReader(payload.Buffer.WrittenSpan[start..].ToArray());
        var writer = new MessageWriter(payload.Buffer);
        writer.WriteExtension(JsonFormat.TextType, JsonFormat.ReadText(ref reader));
        writer.Flush();
        payload.Remove(start, end);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var form = payload.NextType switch
        {
            MessagePackType.Array => FormOf(UntypedCodec.ReadKind(ref payload)),
            MessagePackType.Extension => AnyForm.WithNil,
            _ => WireForm.Instance,
        };
        form.Write(ref payload, json, dialect);
    }

    private JsonForm FormOf(UntypedKind kind) => kind switch
    {
        { Key: { } key } => new DictionaryForm(FormOf(key)) { Values = FormOf(kind.Element!) },
        { Element: { } item } => new ListForm { Items = FormOf(item) },
        _ => kind.Type == typeof(object) ? this : ScalarForms.Find(kind.Type) ?? (JsonForm)AnyForm.WithNil,
    };
}
