using System.ComponentModel;
using System.Text;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>A type with derived types, which travels as [tag or name, value]. For generated code only.</summary>
/// <typeparam name="T">The base type.</typeparam>
/// <param name="own">The codec for the base type's own members; null if it's abstract.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UnionCodec<T>(MessageCodec<T>? own) : MessageCodec<T>
    where T : class
{
    /// <summary>A case comes before those of its base types.</summary>
    private readonly List<Case> _cases = [];

    /// <summary>Adds a derived type, before the codec is used.</summary>
    /// <param name="codec">Its codec.</param>
    /// <param name="name">Its name.</param>
    /// <param name="tag">The number that travels instead of the name; -1 for none.</param>
    public UnionCodec<T> Add<TCase>(MessageCodec<TCase> codec, string name, int tag)
        where TCase : T
    {
        var before = _cases.FindIndex(static c => c.Type.IsAssignableFrom(typeof(TCase)));
        _cases.Insert(before < 0 ? _cases.Count : before, new Case<TCase>(codec, name, tag, _cases.Count));
        return this;
    }

    /// <inheritdoc/>
    public override void Write(ref MessageWriter writer, T value)
    {
        if (value is null)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteHeader(isMap: false, 2);
        if (CaseOf(value) is { } derived)
        {
            derived.Write(ref writer, value);
            return;
        }

        writer.WriteNil();
        (own ?? throw new NotSupportedException($"{value.GetType().Name} isn't among the derived types that {typeof(T).Name} names")).Write(ref writer, value);
    }

    /// <inheritdoc/>
    public override T Read(ref MessageReader reader)
    {
        if (reader.TryReadNil())
        {
            return null!;
        }

        if (reader.ReadHeader(isMap: false) != 2)
        {
            throw new InvalidDataException("Expected an array of a derived type's tag and its value");
        }

        if (reader.TryReadNil())
        {
            return (own ?? throw new InvalidDataException($"{typeof(T).Name} is abstract, but the value names no derived type")).Read(ref reader);
        }

        int? tag = reader.NextType == MessagePackType.Integer ? reader.ReadInt32() : null;
        var name = tag is null ? reader.ReadUtf8() : default;
        foreach (var derived in _cases)
        {
            if (tag is null ? name.SequenceEqual(derived.Name) : tag == derived.Number)
            {
                return derived.Read(ref reader);
            }
        }

        throw new InvalidDataException($"{typeof(T).Name} has no derived type '{tag ?? (object)Encoding.UTF8.GetString(name)}'");
    }

    private protected override ITypeShape<T> CreateShape() => new SourceGenUnionTypeShape<T>
    {
        Provider = MessageShapes.Provider,
        BaseTypeFactory = () => own?.Shape ?? MessageShapes.WithoutMembers<T>(),
        UnionCasesFactory = () => _cases.OrderBy(static c => c.Index).Select(static c => c.CreateShape()),
        GetUnionCaseIndex = (ref value) => CaseOf(value)?.Index ?? -1,
    };

    private Case? CaseOf(T value)
    {
        foreach (var derived in _cases)
        {
            if (derived.Holds(value))
            {
                return derived;
            }
        }

        return null;
    }

    private abstract class Case(Type type, byte[] name, int number, int index)
    {
        public Type Type => type;

        public byte[] Name => name;

        /// <summary>The tag, or without one the index, as PolyType numbers cases.</summary>
        public int Number => number;

        public int Index => index;

        public abstract bool Holds(T value);

        public abstract void Write(ref MessageWriter writer, T value);

        public abstract T Read(ref MessageReader reader);

        public abstract IUnionCaseShape CreateShape();
    }

    private sealed class Case<TCase>(MessageCodec<TCase> codec, string name, int tag, int index)
        : Case(typeof(TCase), Encoding.UTF8.GetBytes(name), tag < 0 ? index : tag, index)
        where TCase : T
    {
        public override bool Holds(T value) => value is TCase;

        public override void Write(ref MessageWriter writer, T value)
        {
            if (tag < 0)
            {
                writer.Write(name);
            }
            else
            {
                writer.Write(tag);
            }

            codec.Write(ref writer, (TCase)value);
        }

        public override T Read(ref MessageReader reader) => codec.Read(ref reader);

        public override IUnionCaseShape CreateShape() => new SourceGenUnionCaseShape<TCase, T>
        {
            UnionCaseTypeFactory = () => codec.Shape,
            Marshaler = SubtypeMarshaler<TCase, T>.Instance,
            Name = name,
            Tag = Number,
            IsTagSpecified = tag >= 0,
            Index = Index,
        };
    }
}
