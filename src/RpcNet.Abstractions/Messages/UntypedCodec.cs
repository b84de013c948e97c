using System.Text.Json;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>A value that's declared as object. It travels as [kind, value], unless MessagePack's own type says enough.</summary>
internal sealed class UntypedCodec : MessageCodec<object?>
{
    public static UntypedCodec Instance { get; } = new();

    /// <summary>Reads what stands before a value with a kind.</summary>
    public static UntypedKind ReadKind(ref MessageReader reader) =>
        (reader.ReadHeader(isMap: false) == 2 ? UntypedKinds.Find(reader.ReadString() ?? "") : null)
        ?? throw new InvalidDataException("Expected one of the kinds of values that 'object' can hold");

    public override void Write(ref MessageWriter writer, object? value)
    {
        switch (value)
        {
            case null or string:
                writer.Write((string?)value);
                break;
            case bool flag:
                writer.Write(flag);
                break;
            case int number:
                writer.Write(number);
                break;
            case double number:
                writer.Write(number);
                break;
            case var _ when value.GetType() == typeof(object):
                writer.WriteHeader(isMap: true, 0);
                break;
            default:
                var kind = UntypedKinds.Of(value) ?? throw new NotSupportedException(
                    $"'object' carries only scalars, JSON, and arrays, lists and dictionaries of those, but this is a {value.GetType()}");
                writer.Enter();
                writer.WriteHeader(isMap: false, 2);
                writer.Write(kind.Name);
                kind.Write(ref writer, value);
                writer.Leave();
                break;
        }
    }

    public override object? Read(ref MessageReader reader) => reader.NextType switch
    {
        MessagePackType.Boolean => reader.ReadBoolean(),
        MessagePackType.Integer => reader.ReadInt32(),
        MessagePackType.Float => reader.ReadDouble(),
        MessagePackType.Extension => JsonCodec<JsonElement>.Instance.Read(ref reader),
        MessagePackType.Array => ReadWithKind(ref reader),
        MessagePackType.Map => reader.ReadHeader(isMap: true) == 0 ? new object() : throw new InvalidDataException("The map has no kind"),
        _ => reader.ReadString(),
    };

    public override int Hash(object? value) =>
        value is not null && UntypedKinds.Of(value) is { } kind ? kind.Hash(value) : base.Hash(value);

    private protected override ITypeShape<object?> CreateShape() => CodecConverter<object?>.ShapeOf(this);

    private static object ReadWithKind(ref MessageReader reader)
    {
        reader.Enter();
        var value = ReadKind(ref reader).Read(ref reader) ?? throw new InvalidDataException("A value with a kind can't be null");
        reader.Leave();
        return value;
    }
}
