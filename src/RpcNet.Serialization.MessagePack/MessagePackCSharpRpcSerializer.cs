using System.Buffers;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using MessagePack;
using MessagePack.ImmutableCollection;
using MessagePack.Resolvers;

namespace RpcNet.Serialization;

/// <summary>
/// Serializes with MessagePack-CSharp v3, for contracts whose types have its attributes. The format is the same as that of the default
/// serializer, so client and server can each use either of them (docs/write-services/messages.md lists the differences).
/// </summary>
/// <remarks>
/// It's safe for untrusted input: the depth is limited, and maps resist hash flooding. Typeless, Contractless and LZ4 aren't supported.
/// Servers set it with <c>Serializers = [MessagePackCSharpRpcSerializer.Default]</c> or <c>AddSerializer</c>, clients with
/// <c>Serializer = …</c> or <c>UseSerializer</c>.
/// </remarks>
public sealed class MessagePackCSharpRpcSerializer : IRpcSerializer
{
    private readonly MessagePackSerializerOptions _options;

    /// <summary>Creates a serializer with additional resolvers, which take precedence.</summary>
    /// <param name="resolvers">
    /// Resolvers for your own formatters. Their format can differ from that of the default serializer.
    /// </param>
    public MessagePackCSharpRpcSerializer(params IReadOnlyList<IFormatterResolver> resolvers)
        : this(resolvers, [])
    {
    }

    private MessagePackCSharpRpcSerializer(IReadOnlyList<IFormatterResolver> first, IReadOnlyList<IFormatterResolver> last) =>
        _options = MessagePackSerializerOptions.Standard
            .WithSecurity(MessagePackSecurity.UntrustedData.WithMaximumObjectGraphDepth(Nesting.MaxDepth))
            .WithCompression(MessagePackCompression.None)
            .WithResolver(new NestingResolver(CompositeResolver.Create(
            [
                .. first,
                WireResolver.Instance,
                BuiltinResolver.Instance,
                AttributeFormatterResolver.Instance,
                new UnionCaseResolver(new LostItemResolver(new KeyCheckResolver(new MissingMemberResolver(
                    CompositeResolver.Create([SourceGeneratedFormatterResolver.Instance, .. last]))))),
            ])));

    /// <summary>
    /// The serializer with built-in and generated formatters. It works with trimming and native AOT. MessagePack's source generator generates
    /// formatters for types with [MessagePackObject]; other types cause an error.
    /// </summary>
    public static MessagePackCSharpRpcSerializer Default { get; } = new();

    /// <summary>
    /// Creates a serializer that also creates formatters at run time: for types with [MessagePackObject] without a generated formatter, for
    /// enums and for closed generic types.
    /// </summary>
    /// <param name="resolvers">Resolvers for your own formatters.</param>
    [RequiresDynamicCode("Emits formatters at run time. Use Default with MessagePack's source generator instead.")]
    [RequiresUnreferencedCode("Finds members by reflection. Use Default with MessagePack's source generator instead.")]
    public static MessagePackCSharpRpcSerializer WithRuntimeFormatters(params IReadOnlyList<IFormatterResolver> resolvers) =>
        new(
            resolvers,
            [
                ImmutableCollectionResolver.Instance, DynamicEnumResolver.Instance, DynamicGenericResolver.Instance,
                DynamicUnionResolver.Instance, DynamicObjectResolver.Instance,
            ]);

    /// <summary>
    /// Lets the default serializer support [MessagePackObject], [Union] and [MessagePackFormatter]. Called by generated module initializers in
    /// projects that reference this package.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void RegisterAttributedTypes() => RpcAttributedTypes.Register(AttributedTypes.Serializer, AttributedTypes.Describe);

    /// <inheritdoc/>
    public byte CodecId => 1;

    /// <inheritdoc/>
    public string Name => "msgpack-csharp";

    /// <inheritdoc/>
    public void Serialize<T>(IBufferWriter<byte> writer, T value)
    {
        try
        {
            MessagePackSerializer.Serialize(writer, value, _options);
        }
        catch (MessagePackSerializationException e)
        {
            throw new RpcSerializationException(ErrorText.Of(e, $"writing {ErrorText.NameOf(typeof(T))}"), e);
        }
    }

    /// <inheritdoc/>
    public T Deserialize<T>(ref ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new MessagePackReader(payload);
            var value = MessagePackSerializer.Deserialize<T>(ref reader, _options);
            payload = payload[(int)reader.Consumed..];
            return value;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A formatter can throw any exception for invalid input.
            throw new RpcSerializationException(ErrorText.Of(e, $"reading {ErrorText.NameOf(typeof(T))}"), e);
        }
    }

    /// <inheritdoc/>
    public void WriteArgumentCount(IBufferWriter<byte> writer, int count)
    {
        var pack = new MessagePackWriter(writer);
        pack.WriteArrayHeader(count);
        pack.Flush();
    }

    /// <inheritdoc/>
    public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new MessagePackReader(payload);
            var count = reader.ReadArrayHeader();
            payload = payload[(int)reader.Consumed..];
            return count;
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            throw new RpcSerializationException(ErrorText.Of(e, "reading the list of arguments"), e);
        }
    }
}
