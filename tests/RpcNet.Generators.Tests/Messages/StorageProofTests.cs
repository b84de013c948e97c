using System.Text.RegularExpressions;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>Each declaration gets the same verdict from its source and from its IL. X is the message, and X1 is its helper.</summary>
[Tier(Tier.CI)]
public sealed class StorageProofTests
{
    private static readonly (string Source, string Value)[] Proven =
    [
        ("class X { int odd; public int A { get { return odd; } set { odd = value; } } }", "new() { A = 1 }"),
        ("class X { public int A { get; set { ArgumentOutOfRangeException.ThrowIfNegative(value); field = value; } } }", "new()"),
        ("class X { public string A { get; set => field = value ?? throw new Exception(); } = \"\"; }", "new()"),
        ("class X { public string A { get; set => field = value?.Trim(); } }", "new() { A = \" a\" }"),
        ("class X { public int A { get; set => field = Math.Clamp(value, 1, 9); } = 1; }", "new() { A = 10 }"),
        ("class X { public int A { get; set => field = Math.Max(0, value); } public int B { get; set => field = value < 0 ? 0 : value; } }", "new()"),
        ("class X { int _a; public int A { get { lock (this) return _a; } set { lock (this) _a = value; } } }", "new() { A = 1 }"),
        ("class X { List<int> _a; public List<int> A { get => _a ??= []; set => _a = value; } }", "new() { A = [1] }"),
        ("class X { public int A { get; set; } public int Twice { get => A * 2; set => A = value / 2; } }", "new() { A = 3 }"),
        ("class X { [IgnoreDataMember] string _lower; public string A { get; set { field = value; _lower = value?.ToLower(); } } }", "new() { A = \"A\" }"),
        ("class X { public bool ASpecified { get; set; } public int A { get; set { field = value; ASpecified = true; } } }", "new()"),
        ("""
         class X : X1 { string _a; public string A { get => _a; set => Set(ref _a, value); } public void Reset() => _a = "x"; }
         public abstract class X1
         {
             public event EventHandler Changed;
             protected virtual void OnChanged() => Changed?.Invoke(this, EventArgs.Empty);
             protected bool Set<T>(ref T old,
                 T next) { if (EqualityComparer<T>.Default.Equals(old, next)) return false; old = next; OnChanged(); return true; }
         }
         """, "new() { A = \"a\" }"),
        ("class X { int _a; public int A { get => _a; set { if (_a != value) { _a = value; } } } public void Add() => _a++; }", "new() { A = 1 }"),
        ("record X(int A, string B) : X1(A); public abstract record X1(int A);", "new(1, \"b\")"),
        ("record X(string A) { public string A { get; init; } = string.IsNullOrEmpty(A) ? throw new Exception() : A; }", "new(\"a\")"),
        ("class X(int a, string b) { public int A => a; public string B { get; } = b; }", "new(1, \"b\")"),
        ("class X { public X(int a, int b) => (A, B) = (a, b); public int A { get; } public int B { get; } }", "new(1, 2)"),
        ("class X { public X(int a) : this(a, 0) { } X(int first, int _) { A = first; } public int A { get; } }", "new(1)"),
        ("class X(string a) { public string A { get; } = X1.NotNull(a); } static class X1 { public static T NotNull<T>(T v) => v ?? throw new Exception(); }", "new(\"a\")"),
        ("class X(string a) { public string A { get; } = a.Trim().ToLowerInvariant(); }", "new(\" A\")"),
        ("class X(IEnumerable<int> a, List<int> b) { public IReadOnlyList<int> A { get; } = [.. a]; public List<int> B { get; } = b?.ToList() ?? []; }", "new([1], null)"),
        ("class X { readonly List<int> _a = []; public X(IEnumerable<int> a) { _a.AddRange(a); } public IReadOnlyList<int> A => _a.AsReadOnly(); }", "new([1])"),
        ("class X { public X(List<int> a) { foreach (var i in a) if (i < 0) throw new Exception(); A = a; } public List<int> A { get; } }", "new([1])"),
        ("class X(int a) { public int? A { get; } = a; }", "new(1)"),
        ("struct X(double a, DayOfWeek b) { [PropertyShape] readonly double _a = a; [PropertyShape] readonly DayOfWeek? _b = b; }", "default"),
        ("struct X(double a, DayOfWeek b) { [PropertyShape] readonly double _a = a; [PropertyShape] readonly DayOfWeek? _b = b; }", "new(0, 0)"),
        ("struct X { readonly int _a; public X(int a) { _a = a > 0 ? a : throw new Exception(); } public int A => _a; public int B { get; set; } }", "default"),
        ("struct X(string a) { public string A { get; } = a; public int Length { get; } = a.Length; }", "default"),
        ("class X { public IDictionary<string, string> All => throw new Exception(); }", "new()"),
        ("class X { public string A { get; set; } public List<string> All => [.. A.Split(',')]; }", "new()"),
        ("class X { public int A { get; set; } public Dictionary<string, Action> All => new() { [\"a\"] = () => { } }; }", "new()"),
        ("class X : Collection<int> { protected override void InsertItem(int i, int v) => base.InsertItem(i, v < 0 ? throw new Exception() : v); }", "[1]"),
        ("class X : IEnumerable<int> { List<int> _all = []; public void Add(int v) => _all.Add(v); ITEMS(_all) }", "[1, 2]"),
        ("class X(IEnumerable<int> all) : IEnumerable<int> { List<int> _all = [.. all]; ITEMS(_all) }", "new([1, 2])"),
    ];

    /// <summary>Each value really changes on the way, or fails the call.</summary>
    private static readonly (string Source, string Value)[] Lossy =
    [
        ("class X { [JsonIgnore] internal HashSet<string> Set { get; } = []; public string A { get; set { field = value; Set.Add(\"A\"); } } }", "new()"),
        ("class X { [NonSerialized] bool _isSet; public string A { get; set { field = value; Mark(); } } void Mark() => _isSet = true; }", "new()"),
        ("class X { [NonSerialized] Dictionary<int, string> _all = []; public string A { get => _all.GetValueOrDefault(1); set => _all[1] = value; } }", "new()"),
        ("class X { string _a; public string A { get => _a ?? \"\"; set => _a = value; } public bool HasA => _a != null; }", "new()"),
        ("class X { string _a; public string B { get; set; } public string A { get => _a ?? B; set => _a = value; } }", "new() { B = \"b\" }"),
        ("class X { string _a; public string A { get => _a[^1..]; set => _a = value; } }", "new() { A = \"abc\" }"),
        ("class X { int _a; public int A { get => _a / 10; set => _a = value * 10; } public static X Odd() => new() { _a = 5 }; }", "X.Odd()"),
        ("class X { public string A { get; set => field = Uri.UnescapeDataString(value); } }", "new() { A = \"%2520\" }"),
        ("class X { public string A { get; set => field = value ?? \"none\"; } }", "new()"),
        ("class X { public string A { get; set => field = value ?? throw new Exception(); } }", "new()"),
        ("class X { public string A { get; set => field = value.Trim(); } }", "new()"),
        ("class X { public bool Frozen { get; set; } public int A { get; set { if (!Frozen) field = value; } } }", "new() { A = 1, Frozen = true }"),
        ("class X { public int A { get; set => field = value > Max ? throw new Exception() : value; } public int Max { get; set; } }", "new() { Max = 5, A = 1 }"),
        ("class X { int _a; public int A { get => _a; set { if (value > 0) _a = value; } } public X Take() { _a--; return this; } }", "new X().Take()"),
        ("class X { public List<int> Log { get; set; } = []; public int A { get; set { field = value; Log.Add(value); } } }", "new() { A = 1 }"),
        ("class X { [NonSerialized] bool _s; public int A { get; set { field = value; Action a = () => _s = true; a(); } } }", "new()"),
        ("class X(int a) { public int A { get; } = a / 10; }", "new(50)"),
        ("class X(string a) { public string A { get; set; } = a.Trim(); }", "new(\"\") { A = \" a\" }"),
        ("class X(int a) { public int A { get; private set; } = Math.Abs(a); public static X Debt() => new(0) { A = -1 }; }", "X.Debt()"),
        ("record X(int A) { public int A { get; init; } = Math.Abs(A); }", "new X(1) with { A = -1 }"),
        ("class X { public X(List<int> a) { A = a; a.Add(0); } public List<int> A { get; } }", "new([1])"),
        ("class X { public X(int a) { a /= 10; A = a; } public int A { get; } }", "new(50)"),
        ("class X(int a) : X1(a / 10); public abstract class X1(int a) { public int A { get; } = a; }", "new(50)"),
        ("class X(int a) { public int? A { get; set; } = a; }", "new(1) { A = null }"),
        ("class X : Collection<int> { protected override void InsertItem(int i, int v) => base.InsertItem(0, v); }", "[1, 2]"),
        ("class X : IEnumerable<int> { List<int> _all = []; public void Add(int v) => _all.Add(v * 2); ITEMS(_all) }", "[1]"),
        ("class X : IEnumerable<int> { List<int> _all = []; public void Add(int v) => _all.Add(v); ITEMS(_all.Skip(1)) }", "[1, 2]"),
    ];

    public static TheoryData<Home> Homes => [Home.Source, Home.OtherAssembly, Home.OptimizedAssembly];

    [Theory]
    [MemberData(nameof(Homes))]
    public void PlainStorage_Sent_ArrivesWithoutADiagnostic(Home home) => AssertEach(Proven, home, (compiled, name) =>
    {
        Assert.True(compiled.DiagnosticsOf(name) is [], compiled.DiagnosticsOf(name).FirstOrDefault()?.GetMessage());
        compiled.WithValue(name + "0", CompiledMessages.AssertArrives<object>);
    });

    [Theory]
    [MemberData(nameof(Homes))]
    [InlineData(Home.ReferenceAssembly)]
    public void CodeThatChangesAValue_Built_HasAWarning(Home home) => AssertEach(Lossy, home, (compiled, name) =>
    {
        Assert.NotEmpty(compiled.DiagnosticsOf(name));
        if (home == Home.Source)
        {
            Assert.ThrowsAny<Exception>(() => compiled.WithValue(name + "0", CompiledMessages.AssertArrives<object>));
        }
    });

    private static void AssertEach((string Source, string Value)[] cases, Home home, Action<CompiledMessages, string> test)
    {
        const string Usings = "using System.Collections; using System.Runtime.Serialization; using System.Text.Json.Serialization;\n";
        const string Items =
            "public IEnumerator<int> GetEnumerator() => $1.GetEnumerator(); IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();";
        var sources = cases.Select((c, i) =>
            Regex.Replace(
                $"public {c.Source} public static class X0 {{ public static X Make() => {c.Value}; }}\n", @"\bX(?=\d?\b)", $"C{i}_"));
        var compiled = new CompiledMessages(
            Usings + Regex.Replace(string.Concat(sources), @"ITEMS\((\S+)\)", Items), cases.Select((_, i) => $"C{i}_"), home);
        var failures =
            cases.Select((c, i) => Record.Exception(() => test(compiled, $"C{i}_")) is { } e ? $"{c.Source}\n=> {e.Message}\n" : "");
        Assert.True(string.Concat(failures) is var text && text.Length == 0, text);
    }
}
