using System.Buffers;
using System.Reflection;
using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>
/// Refuses a derived type that no [Union] names, unless it can be read as the fallback type. MessagePack-CSharp would write and read null,
/// or write only the base type's members.
/// </summary>
internal sealed class UnionCaseResolver(IFormatterResolver inner) : IFormatterResolver
{
    public IMessagePackFormatter<T>? GetFormatter<T>()
    {
        var formatter = inner.GetFormatter<T>();
        UnionAttribute[] unions = [.. typeof(T).GetCustomAttributes<UnionAttribute>(inherit: false)];
        var isBase = !typeof(T).IsSealed && typeof(T).IsDefined(typeof(MessagePackObjectAttribute), inherit: false)
            && !typeof(T).IsDefined(typeof(MessagePackFormatterAttribute), inherit: false);
        return formatter is not null && (unions.Length > 0 || isBase) ? new Formatter<T>(formatter, unions) : formatter;
    }

    private sealed class Formatter<T>(IMessagePackFormatter<T> inner, UnionAttribute[] unions) : IMessagePackFormatter<T>
    {
        private readonly HashSet<Type> _cases = [.. unions.Select(static union => union.SubType)];
        private readonly HashSet<int> _tags = [.. unions.Select(static union => union.Key)];
        private readonly int? _fallbackTag =
            Array.Find(unions, static union => union.SubType == typeof(T).GetCustomAttribute<RpcFallbackTypeAttribute>()?.Type)?.Key;

        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
        {
            if (_cases.Count == 0)
            {
                MessageCodecs.CheckDerivedType<T>(value?.GetType() ?? typeof(T));
            }
            else if (value?.GetType() is { } type && !_cases.Contains(type)
                && !(type.IsGenericType && _cases.Contains(type.GetGenericTypeDefinition())))
            {
                throw new MessagePackSerializationException($"{ErrorText.NameOf(type)} isn't a case of {ErrorText.NameOf(typeof(T))}. Add a [Union] for it");
            }

            inner.Serialize(ref writer, value, options);
        }

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
        {
            var ahead = reader.CreatePeekReader();
            if (_tags.Count == 0 || ahead.TryReadNil() || ahead.ReadArrayHeader() != 2)
            {
                return inner.Deserialize(ref reader, options);
            }

            var tag = ahead.ReadInt32();
            if (_tags.Contains(tag))
            {
                return inner.Deserialize(ref reader, options);
            }

            var name = ErrorText.NameOf(typeof(T));
            var fallbackTag = _fallbackTag ?? throw new MessagePackSerializationException(
                $"{name} has no derived type '{tag}'. To read unknown derived types, add [RpcFallbackType] to {name}");
            var retagged = reader.Clone(Retag(fallbackTag, ahead.ReadRaw()));
            retagged.Depth = reader.Depth;
            reader = ahead;
            return inner.Deserialize(ref retagged, options);
        }

        private static ReadOnlySequence<byte> Retag(int tag, ReadOnlySequence<byte> value)
        {
            var buffer = new ArrayBufferWriter<byte>();
            var writer = new MessagePackWriter(buffer);
            writer.WriteArrayHeader(2);
            writer.Write(tag);
            writer.WriteRaw(value);
            writer.Flush();
            return new(buffer.WrittenMemory);
        }
    }
}
