using System.Buffers;
using System.Text;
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

/// <summary>Writes a protobuf message as bytes or as a map. It reads both, because a new field can change the form.</summary>
internal sealed class ProtobufCodec<T>(
    MessageCodec<T> members, Func<T, byte[]>? write, Func<ReadOnlySequence<byte>, T> parse, Func<(string Name, string Layout)[]> fields)
    : MessageCodec<T>, IProtobufCodec, IMemberCheck
{
    public ITypeShape MembersShape => members.Shape;

    public ProtobufField[] Fields => field ??= Array.ConvertAll(fields(), static f => ProtobufField.Parse(f.Name, f.Layout));

    private ILookup<string, ProtobufField> BySpelling => field ??= Fields.ToLookup(static f => Normalize(f.Name));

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
        if (write is null || value is null)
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
            return parse(new(bytes));
        }

        if (write is not null && members is ObjectCodec<T> codec)
        {
            codec.Layout.Check ??= this;
        }

        return members.Read(ref reader);
    }

    /// <summary>A sender's naming policy changes the names, and the values would be lost.</summary>
    public void CheckUnknown(ReadOnlySpan<byte> name)
    {
        if (BySpelling[Normalize(Encoding.UTF8.GetString(name))].FirstOrDefault() is { } meant)
        {
            throw new InvalidDataException($"Expected protobuf, but found a map with another spelling of {meant.Name}");
        }
    }

    /// <summary>A map can have several fields of a oneof, and the last field would win.</summary>
    public void CheckPresent(in MemberCursor cursor)
    {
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

    private protected override ITypeShape<T> CreateShape() => write is null ? members.Shape : CodecConverter<T>.ShapeOf(this);

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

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
