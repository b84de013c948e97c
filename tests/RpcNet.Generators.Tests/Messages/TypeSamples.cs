namespace RpcNet.Generators.Tests.Messages;

/// <summary>A type, and an expression that makes a random value of it from the Random r.</summary>
internal sealed record Sample(string Type, string Value);

/// <summary>The value types and collections of .NET.</summary>
internal static class TypeSamples
{
    /// <summary>Types that can be the keys of sorted and hashed collections.</summary>
    public static readonly Sample[] Keys =
    [
        .. new[] { "sbyte", "byte", "short", "ushort", "int", "uint", "long", "ulong", "char", "DayOfWeek", "Wide" }.Select(t => new Sample(t, $"({t})Any.Integer(r)")),
        new("string", "Any.Text(r)"),
        new("bool", "r.Next(2) == 0"),
        new("double", "Any.Number(r)"),
        new("float", "(float)Any.Number(r)"),
        new("Half", "(Half)r.NextDouble()"),
        new("decimal", "new decimal(r.Next(), r.Next(), r.Next(), r.Next(2) == 0, (byte)r.Next(29))"),
        new("Int128", "(Int128)Any.Integer(r) * Any.Integer(r)"),
        new("UInt128", "(UInt128)Any.Integer(r)"),
        new("BigInteger", "BigInteger.Pow(Any.Integer(r), 3)"),
        new("Guid", "new Guid(Any.Bytes(r, 16))"),
        new("DateTime", "new DateTime(r.NextInt64(DateTime.MaxValue.Ticks), DateTimeKind.Utc)"),
        new("DateTimeOffset", "DateTimeOffset.UnixEpoch.AddTicks(r.NextInt64(1L << 55)).ToOffset(TimeSpan.FromMinutes(r.Next(-600, 600)))"),
        new("TimeSpan", "new TimeSpan(Any.Integer(r))"),
        new("DateOnly", "DateOnly.FromDayNumber(r.Next(3000000))"),
        new("TimeOnly", "new TimeOnly(r.Next())"),
        new("System.Text.Rune", "new System.Text.Rune(r.Next(0xE000, 0x10FFFF))"),
        new("Version", "new Version(r.Next(), r.Next(), r.Next())"),
        new("(int, long)", "(r.Next(), Any.Integer(r))"),
    ];

    public static readonly Sample[] Values =
    [
        .. Keys,
        new("int?", "r.Next(2) == 0 ? null : r.Next()"),
        new("Wide?", "r.Next(2) == 0 ? null : Wide.High"),
        new("Uri", "new Uri((r.Next(2) == 0 ? \"https://a.example/\" : \"\") + r.Next(), UriKind.RelativeOrAbsolute)"),
        new("byte[]", "Any.Bytes(r, r.Next(300))"),
        new("Memory<byte>", "Any.Bytes(r, r.Next(300))"),
        new("ReadOnlyMemory<byte>", "Any.Bytes(r, r.Next(300))"),
        new("ImmutableArray<byte>", "Any.Bytes(r, 9).ToImmutableArray()"),
        new("ArraySegment<byte>", "Any.Bytes(r, 9)"),
        new("List<byte>", "Any.Bytes(r, 9).ToList()"),
        new("float[]", "Any.Bytes(r, 40).Select(b => b / 3f).ToArray()"),
        new("ReadOnlyMemory<double>", "Any.Bytes(r, 40).Select(b => b / 3d).ToArray()"),
        new("int[]", "Any.Bytes(r, 5000).Select(b => b * 999).ToArray()"),
        new("IntGrid", "new[,] { { r.Next(), 1, 2 }, { 3, r.Next(), 4 } }"),
        new("Complex", "new Complex(r.Next(), r.Next())"),
        new("Vector3", "new Vector3(r.Next(), r.Next(), r.Next())"),
        new("Quaternion", "new Quaternion(r.Next(), r.Next(), r.Next(), 2)"),
        new("Matrix3x2", "new Matrix3x2(r.Next(), 1, 2, 3, 4, r.Next())"),
        new("System.Drawing.Point", "new System.Drawing.Point(r.Next(), r.Next())"),
        new("System.Drawing.Rectangle", "new System.Drawing.Rectangle(r.Next(), 1, 2, r.Next())"),
    ];

    /// <summary>Types that Nerdbank.MessagePack loses or refuses.</summary>
    public static readonly Sample[] FurtherValues =
    [
        new("Range", "r.Next()..^r.Next()"),
        new("System.Net.IPAddress", "new System.Net.IPAddress(Any.Bytes(r, 16))"),
        new("System.Net.IPEndPoint", "new System.Net.IPEndPoint(r.Next(), 80)"),
        new("System.Net.IPNetwork", "System.Net.IPNetwork.Parse($\"10.{r.Next(200)}.0.0/16\")"),
        new("JsonElement", "r.Next(4) == 0 ? default : JsonElement.Parse(Any.Json(r))"),
        new("JsonElement?", "r.Next(2) == 0 ? null : JsonElement.Parse(\"null\")"),
        new("JsonDocument", "JsonDocument.Parse(Any.Json(r))"),
        new("JsonNode", "JsonNode.Parse(Any.Json(r))"),
        new("JsonObject", "new JsonObject { [\"a\"] = r.Next(), [\"b\"] = 1.10m, [\"c\"] = Guid.Empty, [\"d\"] = null }"),
        new("JsonArray", "new JsonArray(JsonNode.Parse(Any.Json(r)))"),
    ];

    /// <summary>Types that may have a diagnostic.</summary>
    public static readonly Sample[] Doubtful =
    [
        new("object", "r.Next()"),
        new("nint", "r.Next()"),
        new("System.Text.StringBuilder", "new System.Text.StringBuilder(\"a\")"),
        new("System.Collections.BitArray", "new System.Collections.BitArray(3, true)"),
        new("System.Collections.ArrayList", "new System.Collections.ArrayList { 1 }"),
        new("PriorityQueue<int, int>", "new PriorityQueue<int, int>([(1, 2)])"),
        new("ILookup<int, int>", "new[] { 1 }.ToLookup(i => i)"),
        new("Lazy<int>", "new Lazy<int>(3)"),
        new("TimeZoneInfo", "TimeZoneInfo.Utc"),
        new("System.Drawing.Color", "System.Drawing.Color.Red"),
        new("Func<int>", "() => 1"),
    ];

    /// <summary>$T is a type, $V a value and $S an array of them. $K is a key type, $U an array of keys, and $D a dictionary.</summary>
    public static readonly Sample[] Containers =
    [
        new("$T[]", "$S"),
        .. Each("List LinkedList Queue Stack ObservableCollection ConcurrentQueue ConcurrentStack ConcurrentBag ReadOnlyCollection Memory ReadOnlyMemory ArraySegment", "<$T>", "new #<$T>($S)"),
        .. Each("IList ICollection IReadOnlyList IReadOnlyCollection", "<$T>", "$S.ToList()"),
        new("IEnumerable<$T>", "$S.Where(_ => true)"),
        new("Collection<$T>", "new Collection<$T>($S.ToList())"),
        new("ReadOnlyObservableCollection<$T>", "new ReadOnlyObservableCollection<$T>(new($S))"),
        .. Each("ImmutableArray ImmutableList ImmutableQueue ImmutableStack", "<$T>", "#.CreateRange($S)"),
        new("IImmutableList<$T>", "$S.ToImmutableList()"),
        .. Each("HashSet ISet IReadOnlySet", "<$K>", "$U.ToHashSet()"),
        .. Each("ImmutableHashSet ImmutableSortedSet FrozenSet", "<$K>", "$U.To#()"),
        new("SortedSet<$K>", "new SortedSet<$K>($U)"),
        new("ReadOnlySet<$K>", "new ReadOnlySet<$K>($U.ToHashSet())"),
        .. Each("Dictionary IDictionary IReadOnlyDictionary", "<$K, $T>", "$D"),
        .. Each("SortedDictionary SortedList ConcurrentDictionary OrderedDictionary ReadOnlyDictionary", "<$K, $T>", "new #<$K, $T>($D)"),
        .. Each("ImmutableDictionary ImmutableSortedDictionary FrozenDictionary", "<$K, $T>", "$D.To#()"),
        new("KeyValuePair<int, $T>", "KeyValuePair.Create(1, $V)"),
        new("(string Name, $T Value)", "(\"a\", $V)"),
        new("(int, int, int, int, int, int, int, $T, int)", "(1, 2, 3, 4, 5, 6, 7, $V, 9)"),
        new("Tuple<int, $T>", "Tuple.Create(1, $V)"),
        new("Page<$T>", "new Page<$T>($S, r.Next()) { First = $V }"),
        new("Bag<$T>", "new Bag<$T> { $V }"),
    ];

    public const string Support = """
        [Flags] public enum Wide : ulong { Low = 1, High = 1UL << 63 }
        public sealed record Page<T>(IReadOnlyList<T> Items, int Total) { public required T First { get; init; } }
        public sealed class Bag<T> : List<T>;
        public static class Any
        {
            public static long Integer(Random r) => r.NextInt64(long.MinValue, long.MaxValue) >> r.Next(64);
            public static double Number(Random r) => r.Next(9) switch { 0 => double.NaN, 1 => double.NegativeInfinity, 2 => -0.0, _ => r.NextDouble() * Integer(r) };
            public static string Text(Random r) => new string('a', r.GetItems([0, 3, 29, 31, 32, 254, 256], 1)[0]) + r.GetItems(["", "", "b", "é", "😀"], 1)[0];
            public static byte[] Bytes(Random r, int count) { var bytes = new byte[count]; r.NextBytes(bytes); return bytes; }
            public static string Json(Random r) => r.GetItems(["null", "1.10", "-0", "1e400", "0.1", "[18446744073709551616,true,null]", "{\"é<\":{\"b\":[-5,\"\\n\"]}}"], 1)[0];
            public static T[] Many<T>(Random r, Func<T> make) => [.. Enumerable.Range(0, r.Next(4)).Select(_ => make())];
            public static string Hash(string text) => text + "#";
        }
        """;

    private static IEnumerable<Sample> Each(string names, string arguments, string value) => names.Split(' ').Select(n => new Sample(n + arguments, value.Replace("#", n)));
}
