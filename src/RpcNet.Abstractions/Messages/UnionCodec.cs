using System.ComponentModel;
using System.Text;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>A type with derived types, which travels as [tag or name, value]. For generated code only.</summary>
/// <typeparam name="T">The base type.</typeparam>
/// <param name="own">The codec for the base type's own members; null if it's abstract.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UnionCodec<T>(MessageCodec<T>? own) : MessageCodec<T>, IUnionCodec
    where T : class
{
    /// <summary>A case comes before those of its base types.</summary>
    private readonly List<UnionCase<T>> _cases = [];
    private readonly UnionCase<T>? _base = own is null ? null : new UnionCase<T, T>(own, "", tag: -1, index: -1);
    private UnionCase<T>? _fallback;
    private bool _hasInlineTags;
    private ITypeShape<T>? _casesShape;

    /// <summary>Set only where it's needed, so that Native AOT doesn't compile the converter for every union.</summary>
    private Func<ITypeShape<T>>? _createShape;

    ITypeShape IUnionCodec.CasesShape => CasesShape;

    Type? IUnionCodec.FallbackType => _fallback?.Type;

    IObjectCodec? IUnionCodec.BaseCodec => own as IObjectCodec;

    private ITypeShape<T> CasesShape => _casesShape ??= new SourceGenUnionTypeShape<T>
    {
        Provider = MessageShapes.Provider,
        BaseTypeFactory = () => own?.Shape ?? MessageShapes.WithoutMembers<T>(),
        UnionCasesFactory = () => _cases.OrderBy(static c => c.Index).Select(static c => c.CreateShape()),
        GetUnionCaseIndex = (ref value) => FindListed(value)?.Index ?? -1,
    };

    /// <summary>Adds a derived type, before the codec is used.</summary>
    /// <param name="codec">Its codec.</param>
    /// <param name="name">Its name.</param>
    /// <param name="tag">The number that travels instead of the name; -1 for none.</param>
    public UnionCodec<T> Add<TCase>(MessageCodec<TCase> codec, string name, int tag)
        where TCase : T
    {
        var before = _cases.FindIndex(static c => c.Type.IsAssignableFrom(typeof(TCase)));
        _cases.Insert(before < 0 ? _cases.Count : before, new UnionCase<T, TCase>(codec, name, tag, _cases.Count));
        return this;
    }

    /// <summary>Writes the base type without a tag, and the added types with the tag among their members, if those have names.</summary>
    public UnionCodec<T> WithInlineTags()
    {
        foreach (var derived in _cases.Where(static c => c.IsMap && c.Type != typeof(T)))
        {
            derived.InlineEntry = UnionTags.CreateInlineEntry(derived.PackedTag);
        }

        _hasInlineTags = true;
        return WithConverter();
    }

    /// <summary>Reads a value with an unknown tag as <typeparamref name="TCase"/>, which is an added type or the base type.</summary>
    public UnionCodec<T> WithFallback<TCase>()
        where TCase : T
    {
        _fallback = _cases.Find(static c => c.Type == typeof(TCase)) ?? _base;
        return WithConverter();
    }

    /// <inheritdoc/>
    public override void Write(ref MessageWriter writer, T value)
    {
        if (value is null)
        {
            writer.WriteNil();
            return;
        }

        var found = FindCase(value);
        if (TravelsInArray(found))
        {
            writer.WriteHeader(isMap: false, 2);
            writer.WriteRaw(found.PackedTag);
        }

        found.Write(ref writer, value);
    }

    /// <inheritdoc/>
    public override T Read(ref MessageReader reader) => reader.TryReadNil() ? null! : ReadCase(ref reader).Read(ref reader);

    internal UnionCase<T> FindCase(T value) => FindListed(value) ?? _base
        ?? throw new NotSupportedException($"{value.GetType().Name} isn't among the derived types that {typeof(T).Name} names");

    /// <summary>Whether a value travels as [tag, value].</summary>
    internal bool TravelsInArray(UnionCase<T> found) => found.InlineEntry is null && !(_hasInlineTags && found.Type == typeof(T));

    /// <summary>Reads what comes before a value, and returns the case that reads the value.</summary>
    internal UnionCase<T> ReadCase(ref MessageReader reader)
    {
        if (_hasInlineTags && reader.NextType != MessagePackType.Array)
        {
            var ahead = reader;
            return UnionTags.TryFindInline(ref ahead) ? ReadTag(ref ahead) ?? _fallback! : _base!;
        }

        if (reader.ReadHeader(isMap: false) != 2)
        {
            throw new InvalidDataException("Expected an array of a derived type's tag and its value");
        }

        if (ReadTag(ref reader) is { } known)
        {
            return known;
        }

        if (!_fallback!.HasKeys)
        {
            UnionTags.SkipNested(ref reader);
        }

        return _fallback;
    }

    private protected override ITypeShape<T> CreateShape() => _createShape?.Invoke() ?? CasesShape;

    private UnionCodec<T> WithConverter()
    {
        _createShape = static () => MessageShapes.WithConverter<T>(typeof(UnionConverter<T>));
        return this;
    }

    /// <summary>Returns null for an unknown tag, if there's a fallback type.</summary>
    private UnionCase<T>? ReadTag(ref MessageReader reader)
    {
        if (reader.TryReadNil())
        {
            return _base ?? throw new InvalidDataException($"{typeof(T).Name} is abstract, but the value names no derived type");
        }

        int? tag = reader.NextType == MessagePackType.Integer ? reader.ReadInt32() : null;
        var name = tag is null ? reader.ReadUtf8() : default;
        foreach (var derived in _cases)
        {
            if (tag is null ? name.SequenceEqual(derived.Name) : tag >= 0 && tag == derived.Tag)
            {
                return derived;
            }
        }

        return _fallback is not null
            ? null
            : throw new InvalidDataException($"{typeof(T).Name} has no derived type '{tag ?? (object)Encoding.UTF8.GetString(name)}'. "
                + $"To read unknown derived types, add [RpcFallbackType] to {typeof(T).Name}");
    }

    private UnionCase<T>? FindListed(T value)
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
}
