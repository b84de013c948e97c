using System.ComponentModel;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;
using PolyType.Abstractions;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>Presents a generated codec as a shape. For generated code only.</summary>
/// <typeparam name="T">The class, struct or tuple.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ObjectShape<T>
{
    private readonly ObjectCodec<T> _codec;
    private readonly MemberLayout _layout;
    private readonly List<IPropertyShape> _properties = [];
    private readonly List<IParameterShape> _parameters = [];
    private readonly List<object?> _defaults = [];

    internal ObjectShape(ObjectCodec<T> codec, MemberLayout layout)
    {
        _codec = codec;
        _layout = layout;

        // Members are described on first use, because a type can contain itself.
        var described = new Lazy<ObjectShape<T>>(() =>
        {
            codec.Describe(this);
            return this;
        });
        Shape = new SourceGenObjectTypeShape<T>
        {
            Provider = MessageShapes.Provider,
            IsTupleType = typeof(ITuple).IsAssignableFrom(typeof(T)) && typeof(T).Namespace == "System" && layout.HasKeys,
            AttributeFactory = MessageShapes.AttributesOf<T>,
            GetAssociatedTypeShape = MessageShapes.AssociatedWith<T>,
            PropertiesFactory = () => described.Value._properties,
            ConstructorFactory = () => described.Value.CreateConstructor(),
        };
    }

    internal IObjectTypeShape<T> Shape { get; }

    /// <summary>Adds the next member.</summary>
    /// <param name="written">The codec of its type.</param>
    /// <param name="read">The codec of the type that the constructor or setter takes.</param>
    /// <param name="defaultValue">What the constructor gets if the member is missing.</param>
    /// <param name="attributes">Its attributes that Nerdbank.MessagePack looks at.</param>
    public void Add<TWritten, TRead>(MessageCodec<TWritten> written, MessageCodec<TRead> read, TRead defaultValue = default!, params Attribute[] attributes)
    {
        var index = _properties.Count;
        var (name, key, traits) = _layout.Members[index];
        SourceGenAttributeInfo[] infos = [.. (key < 0 ? attributes : [.. attributes, new KeyAttribute(key)]).Select(static a => new SourceGenAttributeInfo { Attribute = a })];
        _defaults.Add(defaultValue);
        _properties.Add(new SourceGenPropertyShape<T, TWritten>
        {
            Position = index,
            Name = name,
            DeclaringType = Shape,
            PropertyType = written.Shape,
            AttributeFactory = () => infos,
            Getter = traits.HasFlag(MemberTraits.NotWritten) ? null : (ref value) => (TWritten)Get(value, index)!,
            Setter = traits.HasFlag(MemberTraits.Parameter) ? null : (ref value, member) => _codec.SetMember(ref value, index, Box(member)),
            IsGetterPublic = true,
            IsSetterPublic = true,
            IsGetterNonNullable = traits.HasFlag(MemberTraits.NotNullable),
            IsSetterNonNullable = traits.HasFlag(MemberTraits.NotNullable),
        });
        _parameters.Add(new SourceGenParameterShape<LargeArgumentState<object?[]>, TRead>
        {
            Position = index,
            Name = name,
            Kind = traits.HasFlag(MemberTraits.Parameter) ? ParameterKind.MethodParameter : ParameterKind.MemberInitializer,
            ParameterType = read.Shape,
            AttributeFactory = () => infos,
            IsPublic = true,
            IsRequired = traits.HasFlag(MemberTraits.Required),
            IsNonNullable = traits.HasFlag(MemberTraits.RefusesNull),
            HasDefaultValue = (traits & (MemberTraits.Parameter | MemberTraits.Required)) == MemberTraits.Parameter && typeof(TWritten) == typeof(TRead),
            DefaultValue = defaultValue,
            Getter = (ref state) => (TRead)state.Arguments[index]!,
            Setter = (ref state, member) =>
            {
                state.Arguments[index] = Box(member);
                state.MarkArgumentSet(index);
            },
        });
    }

    /// <summary>The box is garbage, so it isn't among the objects of the message.</summary>
    private static object? Box<TMember>(TMember member)
    {
        if (!typeof(TMember).IsValueType)
        {
            return member;
        }

        using var exemption = new AllocationLimit.Exemption();
        return member;
    }

    private object? Get(T value, int index)
    {
        DerivedValues<T>.Check(value!.GetType());
        return _codec.GetMember(value, index);
    }

    private SourceGenConstructorShape<T, LargeArgumentState<object?[]>> CreateConstructor()
    {
        var members = _layout.Members;
        if (members.All(static m => (m.Traits & (MemberTraits.Parameter | MemberTraits.Required | MemberTraits.RefusesNull | MemberTraits.SetFirst | MemberTraits.SetLast)) == 0))
        {
            return new() { DeclaringType = Shape, IsPublic = true, DefaultConstructor = () => _codec.Create([]) };
        }

        var required = new ValueBitArray(members.Length);
        for (var i = 0; i < members.Length; i++)
        {
            required[i] = members[i].Traits.HasFlag(MemberTraits.Required);
        }

        int[] first = [.. Enumerable.Range(0, members.Length).Where(i => members[i].Traits.HasFlag(MemberTraits.SetFirst))];
        int[] order = [.. first, .. first, .. Enumerable.Range(0, members.Length).Except(first).OrderBy(i => members[i].Traits.HasFlag(MemberTraits.SetLast))];
        return new()
        {
            DeclaringType = Shape,
            IsPublic = true,
            ParametersFactory = () => _parameters,
            ArgumentStateConstructor = () => new([.. _defaults], members.Length, required),
            ParameterizedConstructor = (ref state) =>
            {
                var value = _codec.Create(state.Arguments);
                for (var step = 0; step < order.Length; step++)
                {
                    var (index, isRepeated) = (order[step], step >= first.Length && step < 2 * first.Length);
                    if (state.IsArgumentSet(index) && !(isRepeated && (!_properties[index].HasGetter || Equals(_codec.GetMember(value, index), state.Arguments[index]))))
                    {
                        _codec.SetMember(ref value, index, state.Arguments[index]);
                    }
                }

                return value;
            },
        };
    }
}
