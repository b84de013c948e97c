using System.Buffers;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;

namespace RpcNet.Messages;

/// <summary>What schemas need to know about a message of Google.Protobuf.</summary>
internal interface IProtobufCodec
{
    ITypeShape MembersShape { get; }

    ProtobufField[] Fields { get; }
}

/// <summary>Writes a message in protobuf's encoding. It also reads a map of the members, which is what JSON becomes.</summary>
internal sealed class ProtobufCodec<T>(
    MessageCodec<T> members, Func<T, byte[]>? write, Func<ReadOnlySequence<byte>, T> parse, Func<(string Name, string Layout)[]> fields)
    : MessageCodec<T>, IProtobufCodec, IMemberCheck
{
    public ITypeShape MembersShape => members.Shape;

    public ProtobufField[] Fields => field ??= Array.ConvertAll(fields(), static f => ProtobufField.Parse(f.Name, f.Layout));

    private ProtobufCostCheck<IProtobufCodec> CostCheck => field ??= new(this, ListFields);

    /// <summary>For each oneof, the indexes of its members.</summary>
    private (string Name, int[] Members)[] Oneofs => field ??=
    [
        .. Fields.Where(static f => f.Oneof is not null)
            .GroupBy(static f => f.Oneof!, f => Array.FindIndex(((ObjectCodec<T>)members).Layout.Members, m => m.Name == f.Name))
            .Select(static oneof => (oneof.Key, oneof.Where(static index => index >= 0).ToArray())),
    ];

    public override void Write(ref MessageWriter writer, T value)
    {
        if (value is null)
        {
            writer.WriteNil();
        }
        else if (write is null)
        {
            members.Write(ref writer, value);
        }
        else
        {
            writer.WriteBinary(write(value));
        }
    }

    public override T Read(ref MessageReader reader)
    {
        if (reader.NextType == MessagePackType.Binary)
        {
            var bytes = reader.ReadBinaryMemory();
            CostCheck.Check(bytes);
            return parse(MeteredInput.CreateSequence(bytes));
        }

        if (members is ObjectCodec<T> codec)
        {
            codec.Layout.Check ??= this;
        }

        return members.Read(ref reader);
    }

    public void CheckPresent(in MemberCursor cursor)
    {
        // Protobuf lets a field be renamed. In a map, its value would be lost.
        for (var index = 0; cursor.HasUnknown && index < Fields.Length; index++)
        {
            if (!cursor.IsSeen(index))
            {
                throw new InvalidDataException($"Expected protobuf, but found a map that may have {Fields[index].Name} under another name");
            }
        }

        // A map can have several fields of a oneof, and the last field would win.
        foreach (var (name, indexes) in Oneofs)
        {
            var count = 0;
            foreach (var index in indexes)
            {
                count += cursor.IsSeen(index) ? 1 : 0;
            }

            if (count > 1)
            {
                throw new InvalidDataException($"Only one field of the oneof '{name}' can be given");
            }
        }
    }

    private protected override ITypeShape<T> CreateShape() => CodecConverter<T>.ShapeOf(this);

    private static IEnumerable<(string Layout, IProtobufCodec? Message)> ListFields(IProtobufCodec codec)
    {
        var properties = (codec.MembersShape as IObjectTypeShape)?.Properties ?? [];
        foreach (var known in codec.Fields)
        {
            // The last type argument of a RepeatedField or a MapField is the type of its values.
            var type = properties.FirstOrDefault(p => p.Name == known.Name)?.PropertyType.Type;
            type = type?.GenericTypeArguments.LastOrDefault() ?? type;
            yield return (known.Layout, type is null ? null : MessageRegistry.FindAs<IProtobufCodec>(type));
        }
    }
}

/// <summary>A field of a protobuf message. design/wire-protocol.md defines its layout, as "x-protobuf".</summary>
internal sealed record ProtobufField(string Name, int Number, string Label, string Type, string? Detail)
{
    public string? Oneof => Label == "oneof" ? Detail : null;

    public string Layout => FormattableString.Invariant($"{Number} {Label} {Type} {Detail}").TrimEnd();

    public static ProtobufField Parse(string name, string layout) =>
        layout.Split(' ') is [var digits, var label, var type, .. var rest] && int.TryParse(digits, out var number)
            ? new(name, number, label, type, rest.FirstOrDefault())
            : throw new FormatException($"the protobuf field {name} has no number, label and type");
}
