namespace RpcNet.Generators.Tests.Messages;

/// <summary>Which promise holds for a form, beyond "it arrives or has a diagnostic".</summary>
internal enum Promise
{
    /// <summary>It has no diagnostic, and the same bytes as with Nerdbank.MessagePack.</summary>
    SameBytes,

    /// <summary>It has no diagnostic, also in another assembly.</summary>
    Arrives,

    /// <summary>It has no diagnostic in the contract's own project.</summary>
    ArrivesFromSource,

    None,
}

/// <summary>A way to declare a member. $M is its name, $m the same in lower case, $T its type and $V a random value.</summary>
/// <param name="Promise">What's expected of it.</param>
/// <param name="Declaration">The members.</param>
/// <param name="Change">What the sender does to the new object.</param>
/// <param name="Constructor">What the constructor does with its parameter $m.</param>
/// <param name="Fixed">The type, if it can't be any.</param>
internal sealed record MemberForm(Promise Promise, string Declaration, string Change = "", string? Constructor = null, string? Fixed = null)
{
    public static readonly MemberForm[] All =
    [
        new(Promise.SameBytes, "public $T $M { get; set; }", "$M = $V;"),
        new(Promise.SameBytes, "public $T $M;", "$M = $V;"),
        new(Promise.SameBytes, "public $T $M { get; init; } = $V;"),
        new(Promise.SameBytes, "public $T $M { get; }", Constructor: "$M = $m;"),
        new(Promise.SameBytes, "public readonly $T $M;", Constructor: "$M = $m;"),
        new(Promise.SameBytes, "public $T $M { get; private set; }", "$M = $V;", "$M = $m;"),
        new(Promise.SameBytes, "private $T _$m; public $T $M { get => _$m; set => _$m = value; }", "$M = $V;"),
        new(Promise.SameBytes, "private readonly $T _$m; public $T $M => _$m;", Constructor: "_$m = $m;"),
        new(Promise.SameBytes, "public $T $M { get; set => field = value; }", "$M = $V;"),
        new(Promise.SameBytes, "[PropertyShape(Name = \"a rather long näme $m\", Order = -1)] public $T $M { get; set; }", "$M = $V;"),
        new(Promise.SameBytes, "[PropertyShape] private $T _$m;", "_$m = $V;"),
        new(Promise.SameBytes, "public List<$T> $M { get; } = new();", "$M.Add($V);"),
        new(Promise.SameBytes, "public int $M => 5; public event Action On$M; public static int All$M { get; set; } public const int C$M = 1;"),
        new(Promise.Arrives, "public $T $M { get; private set; }", "$M = $V;"),
        new(Promise.Arrives, "public $T $M { get; internal set; }", "$M = $V;"),
        new(Promise.Arrives, "public $T $M { get; private init; } = $V;"),
        new(Promise.Arrives, "public $T $M { get; } = $V;"),
        new(Promise.Arrives, "public readonly $T $M = $V;"),
        new(Promise.Arrives, "public List<$T> $M { get; } = [$V];", "$M.Add($V);"),
        new(Promise.Arrives, "public List<$T> $M { get; private set; } = [];", "$M = r.Next(2) == 0 ? null : [$V];"),
        new(Promise.Arrives, "public IList<$T> $M { get; } = Any.Many(r, () => $V);"),
        new(Promise.Arrives, "private readonly List<$T> _$m = []; public IReadOnlyList<$T> $M => _$m;", "_$m.Add($V);"),
        new(Promise.Arrives, "private readonly List<$T> _$m = []; public IReadOnlyCollection<$T> $M => _$m.AsReadOnly();", "_$m.Add($V);"),
        new(Promise.Arrives, "private readonly List<$T> _$m = []; public List<$T> $M => _$m.ToList();", "_$m.Add($V);"),
        new(Promise.Arrives, "private readonly Stack<$T> _$m = []; public IEnumerable<$T> $M { get { return _$m; } }", "_$m.Push($V); _$m.Push($V);"),
        new(Promise.Arrives, "private List<$T> _$m; public List<$T> $M => _$m ??= [];", "$M.Add($V);"),
        new(Promise.Arrives, "public Dictionary<string, $T> $M { get; set; } = new(StringComparer.OrdinalIgnoreCase);", "$M[\"a\"] = $V;"),
        new(Promise.Arrives, "public IReadOnlyDictionary<string, $T> $M { get; } = new Dictionary<string, $T>(StringComparer.OrdinalIgnoreCase) { [\"a\"] = $V };"),
        new(Promise.Arrives, "public ICollection<string> $M { get; set; } = new HashSet<string>(StringComparer.OrdinalIgnoreCase);", "$M.Add(\"a\"); $M = r.Next(2) == 0 ? $M : [\"b\", \"B\"];"),
        new(Promise.Arrives, "public SortedSet<int> $M { get; init; } = new(Comparer<int>.Create((a, b) => b.CompareTo(a)));", "$M.UnionWith([1, 2, r.Next()]);"),
        new(Promise.Arrives, "public int V$M { get; private set; } public $T $M { get; set { field = value; V$M++; } }", "$M = $V; $M = $V;"),
        new(Promise.None, "public $T Other$M { get; }", Constructor: "Other$M = $m;"),
        new(Promise.ArrivesFromSource, "private $T _$m; public $T $M => _$m;", "_$m = $V;"),
        new(Promise.ArrivesFromSource, "private $T x$m; public $T $M { get => x$m; private set => x$m = value; }", "$M = $V;"),
        new(Promise.ArrivesFromSource, "private long x$m; public long $M { get => x$m - 273; set => x$m = value + 273; }", "$M = r.Next();"),
        new(Promise.Arrives, "public $T $M { get; }", Constructor: "$M = $m * 2;", Fixed: "int") { Transforms = true },
        new(Promise.Arrives, "public $T $M { get; }", Constructor: "$M = $\"id-{$m}\";", Fixed: "string") { Transforms = true },
        new(Promise.Arrives, "public int $M { get; set => field += value + 1; }", "$M = 3; $M = 4;") { Transforms = true },
        new(Promise.Arrives, "public $T $M { get; }", Constructor: "$M = Any.Hash($m);", Fixed: "string") { Transforms = true },
        new(Promise.None, "private $T _$m; public $T Get$M() => _$m;", "_$m = $V;"),
        new(Promise.None, "private int _$m; public int $M => _$m * 2;", "_$m = r.Next();"),
        new(Promise.None, "internal $T $M { get; set; } public $T Get$M() => $M;", "$M = $V;"),
        new(Promise.None, "public $T $M { private get; set; }", "$M = $V;"),
        new(Promise.None, "[System.Text.Json.Serialization.JsonIgnore] public $T $M { get; private set; }", "$M = $V;"),
    ];

    /// <summary>Whether its constructor or setter also changes a value that has passed it before.</summary>
    public bool Transforms { get; init; }
}
