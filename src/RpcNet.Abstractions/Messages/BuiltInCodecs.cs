using System.Numerics;
using System.Text;

namespace RpcNet.Messages;

/// <summary>Codecs for the types of <see cref="BuiltInShapes"/>, so that they work without a contract and without the library.</summary>
internal static class BuiltInCodecs
{
    public static MessageCodec<T>? Find<T>() => Cache<T>.Codec;

    public static MessageCodec? Create(Type type) =>
        One<string>(type) ?? One<byte[]>(type) ?? One<Memory<byte>>(type) ?? One<ReadOnlyMemory<byte>>(type)
        ?? One<Uri>(type) ?? One<Version>(type)
        ?? Value<bool>(type) ?? Value<char>(type) ?? Value<sbyte>(type) ?? Value<byte>(type) ?? Value<short>(type) ?? Value<ushort>(type)
        ?? Value<int>(type) ?? Value<uint>(type) ?? Value<long>(type) ?? Value<ulong>(type) ?? Value<Int128>(type) ?? Value<UInt128>(type)
        ?? Value<BigInteger>(type) ?? Value<Half>(type) ?? Value<float>(type) ?? Value<double>(type) ?? Value<decimal>(type)
        ?? Value<DateTime>(type) ?? Value<DateTimeOffset>(type) ?? Value<DateOnly>(type) ?? Value<TimeOnly>(type) ?? Value<TimeSpan>(type)
        ?? Value<Guid>(type) ?? Value<Rune>(type)
        ?? Array<bool>(type) ?? Array<char>(type) ?? Array<sbyte>(type) ?? Array<short>(type) ?? Array<ushort>(type) ?? Array<int>(type)
        ?? Array<uint>(type) ?? Array<long>(type) ?? Array<ulong>(type) ?? Array<float>(type) ?? Array<double>(type) ?? Array<decimal>(type)
        ?? Array<string>(type) ?? Array<Guid>(type)
        ?? List<string>(type) ?? List<int>(type) ?? List<long>(type) ?? List<double>(type) ?? List<Guid>(type)
        ?? Strings(type);

    private static MessageCodec? One<T>(Type type) => type == typeof(T) ? new ScalarCodec<T>() : null;

    private static MessageCodec? Value<T>(Type type)
        where T : struct => type == typeof(T?) ? new NullableCodec<T>(new ScalarCodec<T>()) : One<T>(type);

    private static MessageCodec? Array<T>(Type type) => type == typeof(T[])
        ? new ListCodec<T[], T, object>(MessageCodecs.Plain<T>, static (items, _) => items.ToArray(), comparer: null)
        : null;

    private static MessageCodec? List<T>(Type type) => type == typeof(List<T>)
        ? new ListCodec<List<T>, T, object>(MessageCodecs.Plain<T>, static (items, _) => items.Into(new List<T>()), comparer: null)
        : null;

    private static MessageCodec? Strings(Type type) => type == typeof(Dictionary<string, string>)
        ? new DictionaryCodec<Dictionary<string, string>, string, string, IEqualityComparer<string>>(
            MessageCodecs.Plain<string>,
            MessageCodecs.Plain<string>,
            static (items, comparer) => items.Into(new Dictionary<string, string>(items.Count, comparer)),
            comparer: null)
        : null;

    private static class Cache<T>
    {
        public static readonly MessageCodec<T>? Codec = (MessageCodec<T>?)Create(typeof(T));
    }
}
