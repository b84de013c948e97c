using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static RpcNet.Messages.ProtobufWire;

namespace RpcNet.Messages;

/// <summary>
/// Refuses a message that Google.Protobuf would read in quadratic time. The parser keeps integer keys and unknown field numbers in
/// dictionaries that take no comparer, and copies the message in a oneof whenever the field occurs again. It can be used concurrently.
/// </summary>
/// <typeparam name="TType">What describes a type of message.</typeparam>
/// <param name="root">The type of the messages.</param>
/// <param name="describe">Returns each field's <see cref="ProtobufField.Layout"/>, and its values' type if they're messages.</param>
internal sealed class ProtobufCostCheck<TType>(TType root, Func<TType, IEnumerable<(string Layout, TType? Message)>> describe)
    where TType : class
{
    /// <summary>The parser's own limit.</summary>
    private const int MaxDepth = 100;

    /// <summary>The field numbers within a map's entry, and a number that no field has.</summary>
    private const int KeyNumber = 1, ValueNumber = 2, UnknownFields = 0;

    /// <summary>In a message of this size, the parser copies at most 128 bytes for each byte.</summary>
    private const int HarmlessBytesWithOneofs = 1 << 10;

    /// <summary>Writers send a field once. This leaves room for a sender that joins about 30 messages to merge them.</summary>
    private const int MaxCopies = 16;

    private readonly ConcurrentDictionary<TType, Dictionary<int, Field>> _types = [];

    private int HarmlessBytes
    {
        get
        {
            if (field == 0)
            {
                field = HasMessageInOneof(root, seen: []) ? HarmlessBytesWithOneofs : KeyLimits.HarmlessBytes;
            }

            return field;
        }
    }

    /// <exception cref="InvalidDataException">The message is refused.</exception>
    public void Check(ReadOnlyMemory<byte> bytes)
    {
        // The first comparison keeps small messages from loading their descriptors.
        if (bytes.Length <= HarmlessBytesWithOneofs || bytes.Length <= HarmlessBytes)
        {
            return;
        }

        using var exemption = new AllocationLimit.Exemption();
        try
        {
            ReadSeparate(ref bytes, root, new StrongBox<long>((long)MaxCopies * bytes.Length), depth: 0);
        }
        catch (FormatException)
        {
            // The parser stops at the same place and explains why. A gRPC marshaller may also have another format.
        }
    }

    /// <summary>Like the parser, it ignores the upper bits of tags and lengths, and begins to read a value that's cut off.</summary>
    private static Value ReadField(ref ReadOnlyMemory<byte> rest)
    {
        try
        {
            var tag = (uint)ReadVarint(ref rest);
            if ((tag & 7) != Delimited)
            {
                return Read(ref rest, tag);
            }

            var length = (uint)ReadVarint(ref rest);
            var bytes = rest[..(int)Math.Min(length, rest.Length)];
            rest = rest[bytes.Length..];
            return new Value((int)(tag >> 3), Delimited, length, bytes);
        }
        catch (InvalidDataException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>Returns a number with the same hash code as the key.</summary>
    private static long DecodeKey(string type, ulong bits) => type switch
    {
        "int64" or "uint64" or "fixed64" or "sfixed64" => (long)bits,
        "sint64" => (long)(bits >> 1) ^ -(long)(bits & 1),
        "sint32" => (uint)DecodeKey("sint64", (uint)bits),
        _ => (uint)bits,
    };

    private bool HasMessageInOneof(TType type, HashSet<TType> seen) => seen.Add(type)
        && FieldsOf(type).Values.Any(f => f.Type is not null && (f.Wire.Label == "oneof" || HasMessageInOneof(f.Type, seen)));

    private Dictionary<int, Field> FieldsOf(TType type) => _types.GetOrAdd(type, static (t, check) => check.ListFields(t), this);

    private Dictionary<int, Field> ListFields(TType type) =>
        describe(type).Select(static f => new Field(ProtobufField.Parse("", f.Layout), f.Message)).ToDictionary(static f => f.Wire.Number);

    /// <summary>Reads up to the end of the bytes, or of the current group.</summary>
    private void ReadFields(ref ReadOnlyMemory<byte> rest, TType? type, Message message, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new FormatException($"The message has over {MaxDepth} levels");
        }

        var fields = type is null ? null : FieldsOf(type);
        while (!rest.IsEmpty)
        {
            var value = ReadField(ref rest);
            if (value.WireType == EndGroup)
            {
                return;
            }

            var field = fields?.GetValueOrDefault(value.Number);
            if (field is null)
            {
                message.AddKey(UnknownFields, value.Number);
            }

            if (field?.WireType != value.WireType)
            {
                field = null;
            }

            if (value.WireType == StartGroup)
            {
                ReadGroup(ref rest, field, message, depth + 1);
            }
            else if (field is not null)
            {
                ReadValue(value.Bytes, field, message, depth + 1);
            }
        }
    }

    private void ReadGroup(ref ReadOnlyMemory<byte> rest, Field? field, Message owner, int depth)
    {
        if (field is { Wire.Label: not "repeated" })
        {
            ReadMerged(ref rest, field, owner, depth);
            return;
        }

        ReadSeparate(ref rest, field?.Type, owner.CopyBudget, depth);
    }

    private void ReadMerged(ref ReadOnlyMemory<byte> rest, Field field, Message owner, int depth)
    {
        var part = owner.GetPart(field);
        if (field.Wire.Label == "oneof")
        {
            owner.CopyBudget.Value -= part.Bytes;
            if (owner.CopyBudget.Value < 0)
            {
                throw new InvalidDataException("A field of a oneof occurs too often");
            }
        }

        var length = rest.Length;
        ReadFields(ref rest, field.Type, part, depth);
        part.Bytes += length - rest.Length;
    }

    /// <summary>Reads a message that the parser doesn't merge with others.</summary>
    private void ReadSeparate(ref ReadOnlyMemory<byte> rest, TType? type, StrongBox<long> copyBudget, int depth)
    {
        var message = new Message(copyBudget);
        try
        {
            ReadFields(ref rest, type, message, depth);
        }
        finally
        {
            // The parser also adds the keys that come before a malformed field.
            message.Finish();
        }
    }

    private void ReadValue(ReadOnlyMemory<byte> bytes, Field field, Message owner, int depth)
    {
        switch (field.Wire)
        {
            case { Label: "map" }:
                ReadEntry(bytes, field, owner, depth);
                break;
            case { Label: "repeated", Type: "message" }:
                ReadItem(bytes, field, owner, depth);
                break;
            case { Type: "message" }:
                ReadMerged(ref bytes, field, owner, depth);
                break;
        }
    }

    private void ReadItem(ReadOnlyMemory<byte> bytes, Field field, Message owner, int depth)
    {
        if (bytes.Length > HarmlessBytes)
        {
            ReadSeparate(ref bytes, field.Type, owner.CopyBudget, depth);
        }
    }

    private void ReadEntry(ReadOnlyMemory<byte> rest, Field map, Message owner, int depth)
    {
        var keyType = map.Wire.Detail!;
        ulong key = 0;
        while (!rest.IsEmpty)
        {
            var value = ReadField(ref rest);
            if (value.WireType == StartGroup)
            {
                ReadGroup(ref rest, field: null, owner, depth + 1);
            }
            else if (value.Number == KeyNumber && value.WireType == WireTypeOf(keyType))
            {
                key = value.Bits;
            }
            else if (value.Number == ValueNumber && map.Wire.Type == "message")
            {
                ReadItem(value.Bytes, map, owner, depth + 1);
            }
        }

        if (keyType is not ("string" or "bool"))
        {
            owner.AddKey(map.Wire.Number, DecodeKey(keyType, key));
        }
    }

    private sealed record Field(ProtobufField Wire, TType? Type)
    {
        public int WireType { get; } = Wire.Label == "map" ? Delimited : WireTypeOf(Wire.Type);
    }

    /// <summary>The keys of one object that the parser will create.</summary>
    private sealed class Message(StrongBox<long> copyBudget)
    {
        private Dictionary<int, CollisionCounter<long>>? _maps;
        private Dictionary<int, Message>? _parts;

        /// <summary>The bytes that the parser may still copy. All objects of a payload share it.</summary>
        public StrongBox<long> CopyBudget => copyBudget;

        public int Bytes { get; set; }

        public void AddKey(int number, long key)
        {
            _maps ??= [];
            ref var counter = ref CollectionsMarshal.GetValueRefOrAddDefault(_maps, number, out _);
            counter ??= new CollisionCounter<long>();
            counter.Add(key);
        }

        /// <summary>The parser merges all occurrences of a field that isn't repeated, so their keys count together.</summary>
        public Message GetPart(Field field)
        {
            _parts ??= [];
            return CollectionsMarshal.GetValueRefOrAddDefault(_parts, field.Wire.Number, out _) ??= new Message(copyBudget);
        }

        public void Finish()
        {
            _maps?.Values.ToList().ForEach(static counter => counter.Check(KeyLimits.GrownSizes));
            _parts?.Values.ToList().ForEach(static part => part.Finish());
        }
    }
}
