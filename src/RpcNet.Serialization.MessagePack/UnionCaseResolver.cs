using System.Reflection;
using MessagePack;
using MessagePack.Formatters;

namespace RpcNet.Serialization;

/// <summary>Refuses a value whose type isn't a case of its [Union]. MessagePack-CSharp would write null instead.</summary>
internal sealed class UnionCaseResolver(IFormatterResolver inner) : IFormatterResolver
{
    public IMessagePackFormatter<T>? GetFormatter<T>()
    {
        var formatter = inner.GetFormatter<T>();
        HashSet<Type> cases = [.. typeof(T).GetCustomAttributes<UnionAttribute>(inherit: false).Select(static union => union.SubType)];
        return formatter is null || cases.Count == 0 ? formatter : new Formatter<T>(formatter, cases);
    }

    private sealed class Formatter<T>(IMessagePackFormatter<T> inner, HashSet<Type> cases) : IMessagePackFormatter<T>
    {
        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
        {
            if (value?.GetType() is { } type && !cases.Contains(type) && !(type.IsGenericType && cases.Contains(type.GetGenericTypeDefinition())))
            {
                throw new MessagePackSerializationException($"{ErrorText.NameOf(type)} isn't a case of {ErrorText.NameOf(typeof(T))}. Add a [Union] for it");
            }

            inner.Serialize(ref writer, value, options);
        }

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) => inner.Deserialize(ref reader, options);
    }
}
