using System.Buffers;
using Nerdbank.MessagePack;
using PolyType;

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
    : MessageCodec<T>, IProtobufCodec
{
    public ITypeShape MembersShape => members.Shape;

    public ProtobufField[] Fields => field ??= Array.ConvertAll(fields(), static f => ProtobufField.Parse(f.Name, f.Layout));

    private ILookup<string, ProtobufField> BySpelling => field ??= Fields.ToLookup(static f => Normalize(f.Name));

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
            return parse(new(reader.ReadBinaryMemory()));
        }

        if (write is not null && (reader.NextType == MessagePackType.Map || reader.NextCode == OmittedNames.Marker))
        {
            CheckNames(reader);
        }

        return members.Read(ref reader);
    }

    private protected override ITypeShape<T> CreateShape() => write is null ? members.Shape : CodecConverter<T>.ShapeOf(this);

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    /// <summary>Refuses a map that would be misread: 0.3 sends all fields of a oneof, and a naming policy changes the names.</summary>
    private void CheckNames(MessageReader ahead)
    {
        HashSet<string> oneofs = [];
        for (var left = ahead.ReadHeader(isMap: true); left > 0; left--)
        {
            var name = ahead.ReadString() ?? "";
            var known = Array.Find(Fields, f => f.Name == name);
            if (known is null && BySpelling[Normalize(name)].FirstOrDefault() is { } meant)
            {
                throw new InvalidDataException($"Expected protobuf, but found a map with another spelling of {meant.Name}");
            }

            var isSecond = known?.Oneof is { } oneof && !oneofs.Add(oneof);
            if (isSecond)
            {
                throw new InvalidDataException($"Only one field of the oneof '{known!.Oneof}' can be given");
            }

            ahead.Skip();
        }
    }
}

/// <summary>A field of a protobuf message. docs/reference/wire-protocol.md defines its layout, as "x-protobuf".</summary>
internal sealed record ProtobufField(string Name, int Number, string Label, string Type, string? Detail)
{
    public string? Oneof => Label == "oneof" ? Detail : null;

    public string Layout => FormattableString.Invariant($"{Number} {Label} {Type} {Detail}").TrimEnd();

    public static ProtobufField Parse(string name, string layout) =>
        layout.Split(' ') is [var digits, var label, var type, .. var rest] && int.TryParse(digits, out var number)
            ? new(name, number, label, type, rest.FirstOrDefault())
            : throw new FormatException($"the protobuf field {name} has no number, label and type");
}
