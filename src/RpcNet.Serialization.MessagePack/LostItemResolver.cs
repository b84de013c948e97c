using System.Collections;
using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Applies <see cref="LostItems"/> to the collections that MessagePack-CSharp fills.</summary>
internal sealed class LostItemResolver(IFormatterResolver inner) : IFormatterResolver
{
    public IMessagePackFormatter<T>? GetFormatter<T>()
    {
        var formatter = inner.GetFormatter<T>();

        // The header of a grouping, or of an application's format, doesn't count the items.
        var hasCount = formatter?.GetType().Assembly == typeof(MessagePackSerializer).Assembly
            && typeof(IEnumerable).IsAssignableFrom(typeof(T)) && typeof(T).Name != typeof(IGrouping<,>).Name;
        return hasCount && !typeof(T).IsArray ? new Formatter<T>(formatter!) : formatter;
    }

    private sealed class Formatter<T>(IMessagePackFormatter<T> inner) : IMessagePackFormatter<T>
    {
        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options) =>
            inner.Serialize(ref writer, value, options);

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
        {
            var sent = reader.NextMessagePackType switch
            {
                MessagePackType.Array => reader.CreatePeekReader().ReadArrayHeader(),
                MessagePackType.Map => reader.CreatePeekReader().ReadMapHeader(),
                _ => 0,
            };
            var collection = inner.Deserialize(ref reader, options);
            if (sent > 0)
            {
                LostItems.Check((IEnumerable)collection!, sent);
            }

            return collection;
        }
    }
}
