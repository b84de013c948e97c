using System.Reflection;
using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Refuses a derived type that no [Union] names. MessagePack-CSharp would write null, or only the base type's members.</summary>
internal sealed class UnionCaseResolver(IFormatterResolver inner) : IFormatterResolver
{
    public IMessagePackFormatter<T>? GetFormatter<T>()
    {
        var formatter = inner.GetFormatter<T>();
        HashSet<Type> cases = [.. typeof(T).GetCustomAttributes<UnionAttribute>(inherit: false).Select(static union => union.SubType)];
        var isBase = !typeof(T).IsSealed && typeof(T).IsDefined(typeof(MessagePackObjectAttribute), inherit: false)
            && !typeof(T).IsDefined(typeof(MessagePackFormatterAttribute), inherit: false);
        return formatter is not null && (cases.Count > 0 || isBase) ? new Formatter<T>(formatter, cases) : formatter;
    }

    private sealed class Formatter<T>(IMessagePackFormatter<T> inner, HashSet<Type> cases) : IMessagePackFormatter<T>
    {
        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
        {
            if (cases.Count == 0)
            {
                MessageCodecs.CheckDerivedType<T>(value?.GetType() ?? typeof(T));
            }
            else if (value?.GetType() is { } type && !cases.Contains(type)
                && !(type.IsGenericType && cases.Contains(type.GetGenericTypeDefinition())))
            {
                throw new MessagePackSerializationException($"{ErrorText.NameOf(type)} isn't a case of {ErrorText.NameOf(typeof(T))}. Add a [Union] for it");
            }

            inner.Serialize(ref writer, value, options);
        }

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) => inner.Deserialize(ref reader, options);
    }
}
