using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace AspNetCore.Tests.GrpcAndHttp.Values;

/// <summary>Generates values, about half of them at the edges of their types.</summary>
/// <param name="hasLocalLimits">Whether the first and the last DateTime can be local.</param>
internal sealed class RandomValues(Random random, bool hasLocalLimits)
{
    private static readonly Type[] UntypedKinds =
    [
        typeof(string), typeof(long), typeof(float), typeof(double), typeof(decimal), typeof(DateTime), typeof(DateTimeOffset),
        typeof(Guid), typeof(List<DateTime>), typeof(Dictionary<string, double>), typeof(char),
    ];

    /// <summary>Returns a message with one member, so that a refused member doesn't hide another.</summary>
    public object Message(Type type, PropertyInfo member)
    {
        var message = Activator.CreateInstance(type)!;
        member.SetValue(message, Create(member.PropertyType));
        return message;
    }

    private object Create(Type type) => type switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } inner => Create(inner),
        _ when type == typeof(string) => Text(),
        _ when type == typeof(char) => Pick('\0', '"', 'ü', '\uFFFF', '7'),
        _ when type == typeof(Rune) => new Rune(Pick(0, 'a', 0x1F600, 0x10FFFF)),
        _ when type == typeof(bool) => Pick(true, false),
        _ when type == typeof(sbyte) => (sbyte)Wide(),
        _ when type == typeof(int) => (int)Wide(),
        _ when type == typeof(long) => Wide(),
        _ when type == typeof(ulong) => (ulong)Wide(),
        _ when type == typeof(Int128) => Pick(Int128.MinValue, Int128.MaxValue, Wide(), (Int128)Wide() * Wide()),
        _ when type == typeof(BigInteger) => BigInteger.Pow(Wide(), random.Next(1, 4)),
        _ when type == typeof(Half) => Pick((Half)Measure(), BitConverter.Int16BitsToHalf((short)random.Next())),
        _ when type == typeof(float) => Pick((float)Measure(), BitConverter.Int32BitsToSingle(random.Next())),
        _ when type == typeof(double) => Measure(),
        _ when type == typeof(Complex) => new Complex(Measure(), Measure()),
        _ when type == typeof(decimal) => Price(),
        _ when type == typeof(Guid) => new Guid(Bytes(16)),
        _ when type == typeof(DateTime) => Time(),
        _ when type == typeof(DateTimeOffset) => Pick(
            DateTimeOffset.MinValue, DateTimeOffset.MaxValue, new DateTimeOffset(Ticks(), TimeSpan.FromMinutes(random.Next(-840, 841)))),
        _ when type == typeof(DateOnly) => DateOnly.FromDateTime(Time()),
        _ when type == typeof(TimeOnly) => TimeOnly.FromDateTime(Time()),
        _ when type == typeof(TimeSpan) => new TimeSpan(Wide()),
        _ when type == typeof(Uri) =>
            new Uri(Pick("HTTP://Example.com:80/a/../b%2Fc d?ü#x", "../a b", "/a", ""), UriKind.RelativeOrAbsolute),
        _ when type == typeof(Version) => new Version(Pick("1.0", "1.0.0", "2147483647.0.0.1")),
        _ when type == typeof(byte[]) => Bytes(random.Next(4)),
        _ when type.IsEnum => Enum.ToObject(type, Pick(0, 1, 3, 5, 99, -1)),
        _ when type == typeof(object) => Create(Pick(UntypedKinds)),
        _ when type == typeof(JsonElement) => JsonElement.Parse(Json()),
        _ when type == typeof(JsonNode) => JsonNode.Parse(Json())!,
        _ when type == typeof(int[,]) => Pick(new[,] { { 1, 2, 3 }, { 4, 5, 6 } }, new int[0, 0], new int[2, 0]),
        _ when type == typeof(SortedSet<Chore>) => new SortedSet<Chore>(Several(() => new Chore(Text(), random.Next(4))), Chore.ByName),
        _ when type.IsArray => Call(nameof(Items), type.GetElementType()!),
        { GenericTypeArguments: [var first, var second], IsValueType: true } =>
            Activator.CreateInstance(type, Create(first), Create(second))!,
        { GenericTypeArguments.Length: 2 } => Map(type),
        { GenericTypeArguments: [var item] } => Call(nameof(Collection), item, type),
        _ => Message(type, Pick(type.GetProperties())),
    };

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private T[] Several<T>(Func<T> create) => [.. Enumerable.Range(0, Pick(0, 1, 2, 3, 3)).Select(_ => create())];

    private byte[] Bytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next())];

    private string Text() =>
        string.Concat(Several(() => Pick("a", "A", "İ", " ", "\0", "\"\\", "\r\n", "茶", "😀", "e\u0301", "\uFEFF", "1,5")));

    private long Wide() => Pick(0, -1, long.MinValue, long.MaxValue, (1L << 53) + 1, random.NextInt64() >> random.Next(64));

    private long Ticks() => random.NextInt64(new DateTime(1850, 1, 1).Ticks, new DateTime(2100, 1, 1).Ticks);

    private double Measure() => Pick(
        -0.0, -0.0, double.NaN, double.NegativeInfinity, double.Epsilon, double.MaxValue, 0.1, 1e21, 9007199254740992, -3,
        BitConverter.Int64BitsToDouble(random.NextInt64()), random.NextDouble());

    private decimal Price() => Pick(
        1.10m, 0.000m, decimal.MinValue, 0.0000000000000000000000000001m, 100m,
        new decimal(random.Next(), random.Next(), random.Next(), Pick(true, false), (byte)random.Next(29)));

    private string Json() => Pick("1.10", "-0", "-0.0", "1e400", "1E2", "12345678901234567890123", """{"b":[null,1.0],"a":""}""", "\"ü\"");

    /// <summary>New York skips 2:30 on 8 March 2026, and has 1:30 twice on 1 November.</summary>
    private DateTime Time()
    {
        var clock = Pick(
            DateTime.MinValue, DateTime.MaxValue, new(2026, 3, 1), new(2026, 3, 8, 2, 30, 0), new(2026, 11, 1, Pick(5, 6), 30, 0),
            new(Ticks()), new(Ticks()));
        var time = DateTime.SpecifyKind(clock, Pick(Enum.GetValues<DateTimeKind>()));
        time = time.Kind == DateTimeKind.Utc ? Pick(time, time.ToLocalTime()) : time;
        return time is { Kind: DateTimeKind.Local, Year: 1 or 9999 } && !hasLocalLimits ? clock : time;
    }

    private object Call(string method, Type item, params object[] arguments) => typeof(RandomValues)
        .GetMethod(method, BindingFlags.Instance | BindingFlags.NonPublic)!.MakeGenericMethod(item).Invoke(this, arguments)!;

    private T[] Items<T>() => Several(() => (T)Create(typeof(T)));

    private object Collection<T>(Type type)
    {
        var items = Items<T>();
        object[] candidates =
        [
            items.ToList(), new Queue<T>(items), new Stack<T>(items), new ConcurrentStack<T>(items), new ConcurrentQueue<T>(items),
            new LinkedList<T>(items), ImmutableStack.Create(items), ImmutableQueue.Create(items), ImmutableList.Create(items),
            new ObservableCollection<T>(items), items.ToHashSet(), items.ToFrozenSet(),
        ];
        return candidates.First(type.IsInstanceOfType);
    }

    private System.Collections.IDictionary Map(Type type)
    {
        var map = (System.Collections.IDictionary)Activator.CreateInstance(type)!;
        foreach (var key in Several(() => Create(type.GenericTypeArguments[0])))
        {
            map[key] = Create(type.GenericTypeArguments[1]);
        }

        return map;
    }
}
