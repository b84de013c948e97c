using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>
/// Limits how deeply formatters call each other. MessagePack-CSharp has no limit for writing, so a cycle would overflow the stack. Its
/// formatters ask the resolver for each member and element, also for those of their own type. So this is also where reading stops
/// at the limit for a message's objects.
/// </summary>
internal sealed class NestingResolver(IFormatterResolver inner) : IFormatterResolver
{
    private readonly ConcurrentDictionary<Type, object?> _formatters = new();

    public IMessagePackFormatter<T>? GetFormatter<T>() =>
        typeof(T) == typeof(string) || !RuntimeHelpers.IsReferenceOrContainsReferences<T>()
            ? inner.GetFormatter<T>()
            : (IMessagePackFormatter<T>?)_formatters.GetOrAdd(
                typeof(T), static (_, resolver) => resolver.GetFormatter<T>() is { } formatter ? new Formatter<T>(formatter) : null, inner);

    private sealed class Formatter<T>(IMessagePackFormatter<T> inner) : IMessagePackFormatter<T>
    {
        /// <summary>The room for an item or entry, if the type is a collection.</summary>
        private readonly long _itemBytes = (typeof(T).GetElementType() is { } element ? [element] : typeof(T).GenericTypeArguments)
            .Sum(static type => RuntimeHelpers.SizeOf(type.TypeHandle));

        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
        {
            var nesting = Nesting.OfThread;
            if (!nesting.TryEnter())
            {
                return;
            }

            string? error;
            try
            {
                inner.Serialize(ref writer, value, options);
            }
            finally
            {
                error = nesting.Leave(value);
            }

            if (error is not null)
            {
                throw new MessagePackSerializationException(error);
            }
        }

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
        {
            // A custom formatter may not count its depth.
            RuntimeHelpers.EnsureSufficientExecutionStack();

            // The formatters of collections allocate room for all items before they read the first one.
            MessageCodecs.CheckAllocation(_itemBytes == 0 ? 0 : _itemBytes * PeekCount(reader));
            return inner.Deserialize(ref reader, options);
        }

        private static int PeekCount(MessagePackReader copy) => copy.NextMessagePackType switch
        {
            MessagePackType.Array => copy.ReadArrayHeader(),
            MessagePackType.Map => copy.ReadMapHeader(),
            _ => 0,
        };
    }
}
