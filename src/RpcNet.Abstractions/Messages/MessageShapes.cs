using System.Diagnostics.CodeAnalysis;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>The shapes of generated codecs, and how they connect to those that PolyType generates.</summary>
internal sealed class MessageShapes : ITypeShapeProvider
{
    public static MessageShapes Provider { get; } = new();

    /// <summary>PolyType's shape has more for converter factories to look at, so it's used unless it would lose something.</summary>
    public static ITypeShape<T>? Find<T>() => MessageRegistry.Find<T>() is { ExceedsShape: true } codec ? codec.Shape : RpcShapes.Find<T>();

    public static ITypeShape<T> WithoutMembers<T>() => new SourceGenObjectTypeShape<T> { Provider = Provider };

    public static ITypeShape<T> WithConverter<T>([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] Type converter)
    {
        var attribute = new MessagePackConverterAttribute(converter);
        return new SourceGenObjectTypeShape<T>
        {
            Provider = Provider,
            GetAssociatedTypeShape = AssociatedWith<T>,
            AttributeFactory = () => [new() { Attribute = attribute }],
        };
    }

    /// <summary>Stands for PolyType's shape, because all shapes of one message must have the same provider.</summary>
    public static ITypeShape<T> Declared<T>() => WithConverter<T>(typeof(DeclaredConverter<T>));

    /// <summary>Returns the shape that has the members, also for a protobuf message and for <see cref="Declared"/>.</summary>
    public static ITypeShape Resolve(ITypeShape shape) =>
        (HasConverter(shape, typeof(UnionConverter<>)) ? UnionOf(shape.Type)?.CasesShape
            : HasConverter(shape, typeof(DeclaredConverter<>)) ? RpcShapes.FindRegistered(shape.Type)
            : CodecOf<IProtobufCodec>(shape)?.MembersShape)
        ?? shape;

    /// <summary>Returns the codec of a type with derived types; null for other types.</summary>
    public static IUnionCodec? UnionOf(Type type) => MessageRegistry.FindAs<IUnionCodec>(type);

    /// <summary>Returns the codec for which a shape stands, if it's of the given kind.</summary>
    public static TCodec? CodecOf<TCodec>(ITypeShape shape) =>
        HasConverter(shape, typeof(CodecConverter<>)) ? MessageRegistry.FindAs<TCodec>(shape.Type) : default;

    public static SourceGenAttributeInfo[] AttributesOf<T>() =>
        [.. Attribute.GetCustomAttributes(typeof(T), inherit: false).Select(static a => new SourceGenAttributeInfo { Attribute = a })];

    public static ITypeShape? AssociatedWith<T>(Type associated) => RpcShapes.FindDeclared<T>()?.GetAssociatedTypeShape(associated);

    /// <summary>A shape would include members with [IgnoreMember], so the error doesn't recommend one for such types.</summary>
    public static RpcSerializationException Missing(Type type) =>
        new(type.CustomAttributes.Any(static a => a.AttributeType.FullName is "MessagePack.MessagePackObjectAttribute" or "MessagePack.UnionAttribute")
            ? $"{type} has attributes of MessagePack-CSharp. Add the package RpcNet.Serialization.MessagePack, which supports them, to the "
            + "project that calls or hosts the service."
            : $"{type} has no format. Use it in a contract and follow the build's warnings, or add [GenerateShape] or [GenerateShapeFor].");

    /// <summary>An application's converter can ask for any type.</summary>
    public ITypeShape? GetTypeShape(Type type) =>
        FindInScope(type)
        ?? (MessageRegistry.FindAnywhere(type) ?? (ShapeSerializer.IsKept ? null : BuiltInCodecs.Create(type)))?.UntypedShape
        ?? StandInFor(RpcShapes.FindRegistered(type));

    private static ITypeShape? FindInScope(Type type)
    {
        if (MessageScope.Current is not { } scope)
        {
            return null;
        }

        return scope.FindCodec(type)?.UntypedShape
            ?? (ShapeSerializer.IsKept ? StandInFor(RpcShapes.FindRegisteredFor(scope.Assembly, type)) : null);
    }

    private static ITypeShape? StandInFor(ITypeShape? declared) => (ITypeShape?)declared?.Accept(ShapeSerializer.StandIns!);

    private static bool HasConverter(ITypeShape shape, Type definition) =>
        shape.AttributeProvider.GetCustomAttribute<MessagePackConverterAttribute>()?.ConverterType is { IsGenericType: true } converter
        && converter.GetGenericTypeDefinition() == definition;

    private sealed class DeclaredConverter<T> : MessagePackConverter<T>
    {
        private static ITypeShape<T> Shape => RpcShapes.FindDeclared<T>() ?? throw Missing(typeof(T));

        public override void Write(ref MessagePackWriter writer, in T? value, SerializationContext context)
        {
            if (value is null && RpcShapes.FindDeclared<T>() is null)
            {
                writer.WriteNil();
            }
            else
            {
                context.GetConverter(Shape).Write(ref writer, value, context);
            }
        }

        public override T? Read(ref MessagePackReader reader, SerializationContext context)
        {
            if (RpcShapes.FindDeclared<T>() is null && reader.TryReadNil())
            {
                return default;
            }

            return context.GetConverter(Shape).Read(ref reader, context);
        }
    }
}
