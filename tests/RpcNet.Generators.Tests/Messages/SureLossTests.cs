using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Tests.Analysis;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>A loss is an error if it happens, a correct program isn't stopped, and the line that an error names works.</summary>
[Tier(Tier.CI)]
public sealed class SureLossTests
{
    private const string Usings = """
        using System.ComponentModel.DataAnnotations;
        using System.Diagnostics.CodeAnalysis;
        using System.Runtime.Serialization;
        using System.Text.Json.Serialization;

        """;

    private const string Contract = "[RpcService(\"s\")] public interface IService { Task A(X x, CancellationToken t); }\n";

    private const string Failing =
        "[RpcError<E>, RpcService(\"e\")] public interface IE { Task A(CancellationToken t); } public class E : Exception; public class X;\n";

    private const string JsonNet = """
        namespace Newtonsoft.Json
        {
            public enum MemberSerialization { OptOut, OptIn }
            public class JsonObjectAttribute(MemberSerialization memberSerialization) : Attribute;
            public class JsonPropertyAttribute : Attribute;
        }

        """;

    /// <summary>A declaration, and a value that doesn't arrive.</summary>
    private static readonly (string Source, string Value)[] Lost =
    [
        ("public class X { int _percent; public void Grant(int percent) => _percent = percent; public X With(int p) { Grant(p); return this; } }", "new X().With(80)"),
        ("public class X { public int Id { get; set; } internal int Percent { get; set; } }", "new() { Percent = 80 }"),
        ("public class X { internal int Percent; }", "new() { Percent = 80 }"),
        ("public class X { readonly int _percent; public X(int id, int percent = 0) => (Id, _percent) = (id, percent); public int Id { get; } }", "new(1, 80)"),
        ("public class X { int _percent; public static X Of(int percent) => new() { _percent = percent }; }", "X.Of(80)"),
        ("public class X { int _count; public X Next() { _count++; return this; } public int Get() => _count; }", "new X().Next()"),
        ("public class X { readonly List<int> _all = []; public X Add(int a) { _all.Add(a); return this; } }", "new X().Add(1)"),
        ("public readonly struct X(int days, int nanos) { public long Get() => days + nanos; }", "new(20000, 1)"),
        ("public class X { readonly string _key; public X() { } public X(string name) { Name = name; _key = name.ToUpper(); } public string Name { get; set; } }", "new(\"a\")"),
        ("public class X { int _sum; public bool TryAdd(int a) { if (a < 0 || a > Max) return false; _sum += a; return true; } public int Get() => _sum; public int Max { get; set; } = 99; }", "new X().Also(x => x.TryAdd(80))"),
        ("public class X { bool _isActive = true; public void Deactivate() => _isActive = false; }", "new X().Also(x => x.Deactivate())"),
        ("public class X { bool _isApproved; public System.Threading.Tasks.Task ApproveAsync() { _isApproved = true; return System.Threading.Tasks.Task.CompletedTask; } }", "new X().Also(x => x.ApproveAsync())"),
        ("public class X { readonly HashSet<string> _tags = []; public bool Tag(string tag) => _tags.Add(tag); }", "new X().Also(x => x.Tag(\"a\"))"),
        ("public class X { readonly HashSet<int> _all = []; public void Add(int[] more) => _all.UnionWith(more); }", "new X().Also(x => x.Add([1]))"),
        ("public class X { readonly int[] _cells = new int[9]; public void Set(int i, int a) => _cells[i] = a; }", "new X().Also(x => x.Set(1, 80))"),
        ("public class X { int _paid; public int Price { get; set; } = 5; public void Charge() => _paid += Price; public int Get() => _paid; }", "new X().Also(x => x.Charge())"),
        ("public class X { string _label; public string Name { get; set; } public void Label(string a) => _label = a; public string Get() => _label ??= Name; }", "new X().Also(x => x.Label(\"a\"))"),
        ("public class X { readonly int _percent; public X() { } X(int percent) => _percent = percent; public static X Of(int a) => new(a); }", "X.Of(80)"),
        ("public class X { readonly int _percent; public X() { } X(int percent) => _percent = percent; public class Builder { public X Build(int a) => new(a); } }", "new X.Builder().Build(80)"),
        ("public sealed class X : IDisposable { List<int> _all = []; public void Add(int a) => _all.Add(a); public void Dispose() { _all.Clear(); _all = null; } }", "new X().Also(x => x.Add(1))"),
        ("#nullable enable\npublic class X { Uri? _link; public void Link(Uri link) => _link = link; }\n#nullable restore\n", "new X().Also(x => x.Link(new(\"urn:a\")))"),
        ("public class X { DayOfWeek? _day; public void Plan(DayOfWeek day) => _day = day; }", "new X().Also(x => x.Plan(DayOfWeek.Monday))"),
        ("public class X { int? _percent; public void Grant(int? percent) => _percent = percent; }", "new X().Also(x => x.Grant(80))"),
        ("public class X { X2 _home; public void Move(X2 home) => _home = home; } public record X2(int Zip);", "new X().Also(x => x.Move(new(1)))"),
        ("public class X { readonly int _side; public X() { } public X(int side) => _side = side; public int Area() => _side * _side; }", "new(2)"),
        ("public class X : List<int> { public int Total { get; set; } }", "new() { Total = 80 }"),
        ("public record X(int Amount); public record X1(int Amount, string Reason) : X(Amount);", "new X1(1, \"r\")"),
        ("public record X(int Amount); public record X1(int Amount) : X(Amount);", "new X1(1)"),
    ];

    /// <summary>A declaration with a field that doesn't travel, and a value that arrives all the same.</summary>
    private static readonly (string Source, string Value)[] Kept =
    [
        ("public class X { readonly int _max = 5; public int A { get; set; } public bool IsFull() => A >= _max; }", "new() { A = 1 }"),
        ("public class X { readonly string _key; public X(string name) { Name = name; _key = name.ToUpper(); } public string Name { get; } }", "new(\"a\")"),
        ("public class X { string _text; public int A { get; init; } public override string ToString() => _text ??= A.ToString(); }", "new() { A = 1 }"),
        ("public record X(int A) { int? _twice; public int Twice => _twice ??= A * 2; public void Reset() => _twice = null; }", "new(1)"),
        ("public class X { int _length; public string A { get; set { field = value; _length = value.Length; } } = \"\"; }", "new() { A = \"a\" }"),
        ("public class X { readonly Dictionary<int, int> _known = []; public int Square(int a) => _known[a] = a * a; }", "new()"),
        ("public sealed class X : IDisposable { bool _isDisposed; public void Dispose() => _isDisposed = true; }", "new()"),
        ("public class X : Collection<int> { int _sum; protected override void InsertItem(int i, int a) { base.InsertItem(i, a); _sum += a; } }", "[1, 2]"),
        ("public class X { public static readonly X Empty = new(0); X(int a) => A = a; public int A { get; } public static X Of(int a) => new(a); }", "X.Of(1)"),
        ("public class X { public List<int> All { get; set; } = []; HashSet<int> _index; public void Build() => _index = All.ToHashSet(); }", "new() { All = [1] }"),
        ("public class X { public int[] All { get; set; } = []; readonly List<int> _index = []; public void Build() { foreach (var a in All) _index.Add(a); } }", "new() { All = [1] }"),
        ("public class X { public List<int> All { get; set; } = []; bool _isDirty = true; int _sum; public void Add(int a) { All.Add(a); _isDirty = true; } public int Sum() { if (_isDirty) { _sum = All.Sum(); _isDirty = false; } return _sum; } }", "new() { All = [1] }"),
        ("public class X { public X() { } public X(string a) { A = a; _upper = a.ToUpper(); } public string A { get; init; } string _upper; public string Upper() => _upper ??= A.ToUpper(); }", "new() { A = \"a\" }"),
        ("public class X { readonly Dictionary<int, bool> _known = []; public bool Check(int a) => _known[a] = a > 1; }", "new()"),
        ("public class X { public X() { } X(Action<object, string> lazyLoader) => Loader = lazyLoader; Action<object, string> Loader { get; set; } }", "new()"),
        ("public class X { public List<X> All { get; set; } = []; public int Id { get; set; } Dictionary<int, X> _index; public void Add(X a) { All.Add(a); _index?.Add(a.Id, a); } public X Find(int id) => (_index ??= All.ToDictionary(a => a.Id)).GetValueOrDefault(id); }", "new X().Also(x => x.Add(new()))"),
        ("public class X { public List<int> All { get; set; } = []; Lazy<int> _sum; public X() => _sum = new(() => All.Sum()); public void Add(int a) { All.Add(a); _sum = new(() => All.Sum()); } public int Sum() => _sum.Value; }", "new()"),
        ("public class X { public int A { get; set; } string _format, _text; public bool TryFormat(string format, out string text) { if (_format != format) { _format = format; _text = A.ToString(format); } text = _text; return true; } }", "new() { A = 1 }"),
        ("public class X { public X() { } X(X2 db) => _db = db; readonly X2 _db; public bool IsAttached() => _db != null; } public class X2;", "new()"),
        ("public class X { readonly IProgress<int> _log; public X(int a, IProgress<int> log = null) { A = a; _log = log; } public int A { get; } }", "new(1)"),
        ("public class X(int a, IProgress<int> log = null) { public int A { get; } = a; public void Report() => log?.Report(A); }", "new(1)"),
        ("public class X { readonly TimeProvider _time; public X() : this(TimeProvider.System) { } internal X(TimeProvider time) => _time = time; }", "new()"),
        ("public class X { readonly List<Action> _listeners = []; public void Subscribe(Action listener) => _listeners.Add(listener); }", "new()"),
        ("public sealed class X : IDisposable { bool _isDisposed; public void Close() => Dispose(); public void Dispose() => _isDisposed = true; }", "new()"),
        ("public class X { public List<int> All { get; set; } = []; int _version; public void Add(int a) { All.Add(a); _version++; } }", "new() { All = [1] }"),
        ("public class X { bool _isBusy; public event Action Changed; public void Refresh() { if (_isBusy) return; _isBusy = true; try { Changed?.Invoke(); } finally { _isBusy = false; } } }", "new X().Also(x => x.Refresh())"),
        ("public class X { readonly List<string> _parts = []; public void Print(string a) { _parts.Add(a); Console.Write(string.Concat(_parts)); _parts.Clear(); } }", "new()"),
        ("public class X { readonly HashSet<int> _seen = []; public List<int> All { get; } = []; public void Add(int a) { if (_seen.Count != All.Count) _seen.UnionWith(All); if (_seen.Add(a)) All.Add(a); } }", "new()"),
        ("public class X { string _key; int _index; public List<string> All { get; } = []; public bool Find(string key) { if (_key != key) { _key = key; _index = All.IndexOf(key); } return _index >= 0; } }", "new()"),
        ("public class X { bool _isChecked; public int A { get; init; } public void Check() { if (_isChecked) return; ArgumentOutOfRangeException.ThrowIfNegative(A); _isChecked = true; } }", "new()"),
        ("public class X { X2 _prices; public void Attach(X2 prices) => _prices = prices; public int Price() => _prices.Get(); } public class X2 { public int Get() => 1; }", "new()"),
        ("public class X { System.Threading.CancellationToken _stop; public void Bind(System.Threading.CancellationToken stop) => _stop = stop; public bool IsOver() => _stop.IsCancellationRequested; }", "new()"),
        ("public class X { EventHandler _changed; public event EventHandler Changed { add => _changed += value; remove => _changed -= value; } }", "new()"),
        ("public sealed class X { X(string error) => Error = error; public string Error { get; } public static X Ok { get; } = new(null); public static X Gone { get; } = new(\"gone\"); public static X Fail(string e) => new(e); }", "X.Fail(\"a\")"),
        ("public class X { public long Ticks { get; set; } [System.Text.Json.Serialization.JsonIgnore] public TimeSpan Span { get => new(Ticks); set => Ticks = value.Ticks; } }", "new() { Ticks = 1 }"),
        ("public class X { [System.Xml.Serialization.XmlIgnore] public TimeSpan Span { get; set; } public string Text { get => Span.ToString(); set => Span = TimeSpan.Parse(value); } }", "new() { Span = new(1) }"),
        ("public class X { public object Gate { get; } = 1; }", "new()"),
        ("public class X { public int A { get; set; } } public class X1 : X { public X1() => A = 1; }", "new()"),
    ];

    [Theory]
    [InlineData(Home.Source)]
    [InlineData(Home.OtherAssembly)]
    [TierData(Tier.Nightly, Home.OptimizedAssembly)]
    public void Declaration_Sent_IsAnErrorIfItsValueIsLost(Home home)
    {
        // Another assembly counts as a package here, whose derived classes and internal members the application may never use.
        var lost = Lost.Where(c => home == Home.Source || !Regex.IsMatch(c.Source, "X1|internal")).ToList();
        var cases = lost.Concat(Kept).Select((c, i) => (c.Source, c.Value, Name: $"C{i}_", IsLost: i < lost.Count)).ToList();
        const string Also = "public static class Steps { public static T Also<T>(this T x, Action<T> step) { step(x); return x; } }\n";
        var source = Also + string.Concat(cases.Select(c => Regex.Replace(
            $"{c.Source} public static class X0 {{ public static X Make() => {c.Value}; }}\n", @"\bX(?=\d?\b)", c.Name)));
        var compiled = new CompiledMessages(source, cases.Select(c => c.Name), home);
        Assert.All(cases, c =>
        {
            Assert.Equal(c.IsLost, compiled.DiagnosticsOf(c.Name).Exists(static d => d.Severity == DiagnosticSeverity.Error));
            var failure = Record.Exception(() => compiled.WithValue(c.Name + "0", CompiledMessages.AssertArrives<object>));
            Assert.Equal(c.IsLost, failure is Xunit.Sdk.EqualException);
        });
    }

    /// <summary>The line replaces the $ in the source.</summary>
    [Theory]
    [InlineData("RPCNET034", "public class X { [JsonIgnore] $ public string? PasswordHash { get; set; } }", "[IgnoreDataMember]")]
    [InlineData("RPCNET034", "public class X { [JsonIgnore] $ public long RowVersion { get; set; } }", "[PropertyShape]")]
    [InlineData("RPCNET034", "public record X(int Id, [property: JsonIgnore] $ string Hash);", "[property: IgnoreDataMember]")]
    [InlineData("RPCNET034", "public record X(int Id, [property: JsonIgnore] $ string Hash);", "[property: PropertyShape]")]
    [InlineData("RPCNET034", "public class Y { [JsonIgnore] $ public virtual int A { get; set; } } public class X : Y { public override int A { get; set; } }", "[PropertyShape]")]
    [InlineData("RPCNET034", "public interface IY { [JsonIgnore] int A { get; } } public class X : IY { $ public int A { get; set; } }", "[IgnoreDataMember]")]
    [InlineData("RPCNET034", JsonNet + "[Newtonsoft.Json.JsonObject(Newtonsoft.Json.MemberSerialization.OptIn)] public class X { [Newtonsoft.Json.JsonProperty] public int Id { get; set; } $ public string? Hash { get; set; } }", "[IgnoreDataMember]")]
    [InlineData("RPCNET033", "public class X { $ int _percent; public void Grant(int percent) => _percent = percent; }", "[PropertyShape]")]
    [InlineData("RPCNET033", "public class X { public List<Y> Lines { get; } = []; } public class Y { $ public X? Order { get; private set; } }", "[IgnoreDataMember]")]
    [InlineData("RPCNET030", "$ public record X(int Amount); public record Refund(int Amount) : X(Amount);", "[DerivedTypeShape(typeof(Refund))]")]
    [InlineData("RPCNET030", "[JsonDerivedType(typeof(Y), 1)] $ public abstract class X; public class Y : X; public class Z : X;", "[JsonDerivedType(typeof(Z))]")]
    [InlineData("RPCNET030", "[KnownType(typeof(Y))] $ public class X; public class Y : X; public class Z : X;", "[KnownType(typeof(Z))]")]
    [InlineData("RPCNET035", "public record X($ System.Text.StringBuilder Text);", "[SuppressMessage(\"RpcNet\", \"RPCNET035\")]")]
    [InlineData("RPCNET043", "public class X; [RpcError<E>] $ [RpcService(\"e\")] public interface IE { Task A(CancellationToken t); } public class E : Exception; public class F : E { public int A { get; set; } }", "[RpcError<F>]")]
    [InlineData("RPCNET044", "public class X; class S : IService { public Task A([Required] $ X x, CancellationToken t) => null!; }", "[SuppressMessage(\"RpcNet\", \"RPCNET044\")]")]
    public async Task Error_WithTheLineThatItNames_IsGone(string id, string source, string line)
    {
        var error = Assert.Single(await AnalyzeAsync(Contract + source.Replace("$", "")));
        Assert.Equal((id, DiagnosticSeverity.Error), (error.Id, error.Severity));
        Assert.Contains(line, error.GetMessage(), StringComparison.Ordinal);
        Assert.Empty(await AnalyzeAsync(Contract + source.Replace("$", line)));
    }

    [Theory]
    [InlineData(Home.Source)]
    [InlineData(Home.OtherAssembly)]
    public void RecordParameter_LeftOut_IsNotSent(Home home)
    {
        const string Source = """
            public record X(int Id, [property: JsonIgnore, IgnoreDataMember] string Hash);
            public static class X0 { public static X Make() => new(7, "secret"); }
            """;
        var compiled = new CompiledMessages(Usings + Source, ["X"], home);
        Assert.Empty(compiled.DiagnosticsOf("X"));
        compiled.WithValue("X0", AssertOnlyIdArrives<object>);
    }

    [Theory]
    [InlineData("public class X { [System.Xml.Serialization.XmlIgnore] public bool ASpecified { get; set; } }", "")]
    [InlineData("public class X { public List<Y> Lines { get; } = []; } public class Y { [JsonIgnore] public X? Order { get; private set; } }", "RPCNET039")]
    [InlineData("public record X(Y A, Z B); public record Y(int Id); public record Z(int Id, string Text) : Y(Id);", "RPCNET039")]
    [InlineData("public class X; public class Y : X { [IgnoreDataMember] public bool IsSelected { get; set; } }", "RPCNET039")]
    [InlineData("public class X; [RpcService(\"t\")] public interface IT { Task A([Range(1, 9)] int a); } class S : IT { public Task A([Range(1, 9, ErrorMessage = \"m\")] int a) => null!; }", "")]
    [InlineData("public class X; [RpcService(\"t\"), RpcError<IOException>] public interface IT { Task A(); } class S : IT { [RpcError<IOException>] public Task A() => null!; }", "")]
    [InlineData("public class X; class S : IService { public Task A([DataType(DataType.Text)] X x, CancellationToken t) => null!; }", "")]
    [InlineData("public class X; class ApiControllerAttribute : Attribute; [ApiController] class S : IService { public Task A([Required] X x, CancellationToken t) => null!; }", "RPCNET044")]
    [InlineData("public class X; [RpcService(\"t\"), RpcError<E>] public interface IT { Task A(); } class E : Exception { string? _text; public override string ToString() => _text ??= Message; }", "RPCNET039")]
    [InlineData("public class X; [RpcService(\"t\"), RpcError<ArgumentException>] public interface IT { Task A(); } class E : ArgumentException { public int A { get; set; } }", "RPCNET039")]
    public async Task CorrectProgram_Analyzed_HasAtMostAWarning(string source, string id)
    {
        var diagnostics = (await AnalyzeAsync(Contract + source)).RemoveAll(static d => d.Id == "RPCNET001");
        Assert.Equal(id, string.Join(",", diagnostics.Select(static d => d.Id)));
        Assert.All(diagnostics, static d => Assert.Equal(DiagnosticSeverity.Warning, d.Severity));
    }

    [Theory]
    [InlineData("class E(int percent) : Exception { public int Get() => percent; }", "RPCNET042")]
    [InlineData("class E : Exception { internal int Percent { get; set; } }", "RPCNET042")]
    [InlineData("class E : Exception { public object? Hint => this.Data[1]; }", "RPCNET042")]
    [InlineData("class E(string message) : Exception(message) { public int Code => HResult; }", "RPCNET042")]
    [InlineData("class E : Exception { public E() { } public E(int a) => HResult = a; public int Code => HResult; }", "RPCNET042")]
    [InlineData("class E : Exception; class B { public Task A([Range(1, 99)] int a) => null!; } class S : B, IT;", "RPCNET044")]
    [InlineData("class E : Exception; class S : IT { Task IT.A([Range(1, 99)] int a) => null!; }", "RPCNET044")]
    public async Task ErrorOrRule_ThatHasNoEffect_IsAnError(string source, string id)
    {
        var diagnostics = await AnalyzeAsync("[RpcService(\"t\"), RpcError<E>] public interface IT { Task A(int a); }" + source);
        Assert.Equal(id, Assert.Single(diagnostics, static d => d.Severity == DiagnosticSeverity.Error).Id);
    }

    [Theory]
    [InlineData("public record R(int Data); public class E(R r) : Exception { public R R => r; public int A => R.Data; }", null)]
    [InlineData("public record R(int Data); public class E(R r) : Exception { public R R => r; public int? A => R?.Data; }", null)]
    [InlineData("public record R(int Source); public class E : Exception { public R A => new(1) { Source = 2 }; }", null)]
    [InlineData("public class E : Exception { public string A => nameof(Source); }", null)]
    [InlineData("public enum K { Source } public class E(K k) : Exception { public K K => k; public bool A => K == K.Source; }", null)]
    [InlineData("public class E : Exception { public E() => HResult = 42; public int Code => HResult; }", "RPCNET039")]
    [InlineData("public class E : Exception { public E() : this(1) { } E(int a) => HResult = a; public int B => HResult; }", "RPCNET039")]
    [InlineData("public class B : Exception { public B() => HResult = 1; } public class E : B { public int A => HResult; }", "RPCNET039")]
    public async Task ErrorProperty_ThatTheCallerCanCompute_StopsNoBuild(string source, string? warning)
    {
        const string Service = "[RpcService(\"t\"), RpcError<E>] public interface IT { Task A(CancellationToken t); }";
        var diagnostics = await AnalyzeAsync(Service + source);
        Assert.Equal(warning, diagnostics.SingleOrDefault()?.Id);
    }

    [Theory]
    [InlineData("#pragma warning disable RPCNET033\n")]
    [InlineData("[SuppressMessage(\"RpcNet\", \"RPCNET033\")]")]
    public async Task Rule_Suppressed_ReportsNeitherLossNorSuspicion(string suppression)
    {
        const string Source = "public class X { internal int Percent; readonly int _max = 5; }";
        Assert.Equal(["RPCNET033", "RPCNET039"], (await AnalyzeAsync(Contract + Source)).Select(static d => d.Id));
        Assert.Empty(await AnalyzeAsync(Contract + suppression + Source));
    }

    [Theory]
    [InlineData("RPCNET030", "public record X(int A); $ public record Y(int A, int B) : X(A); public record Z(int A, int B) : X(A);")]
    [InlineData("RPCNET043", Failing + "$ public class Y : E { public int A { get; set; } } public class Z : E { public int A { get; set; } }")]
    public async Task Subclass_Accepted_LeavesTheOthersReported(string id, string source)
    {
        var error = Assert.Single(await AnalyzeAsync(Contract + source.Replace("$", $"[SuppressMessage(\"RpcNet\", \"{id}\")]")));
        Assert.Equal(id, error.Id);
        Assert.StartsWith("'Z'", error.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("$ public class X; public class Y { # class Z : X { public int A { get; set; } } }", "make it internal and add", "[DerivedTypeShape(typeof(Y.Z))]")]
    [InlineData("$ " + Failing + "public class Y { # class Z : E { public int A { get; set; } } }", "make it internal and add", "[RpcError<Y.Z>]")]
    [InlineData("$ " + Failing + "# class Y<T> : E { public T? A { get; set; } }", "for each type argument", "[RpcError<Y<int>>]")]
    public async Task Subclass_ThatNoAttributeCanName_GetsAdviceThatWorks(string source, string advice, string line)
    {
        var error = Assert.Single(await AnalyzeAsync(Contract + source.Replace("$", "").Replace("#", "")));
        Assert.Contains(advice, error.GetMessage(), StringComparison.Ordinal);
        Assert.Empty(await AnalyzeAsync(Contract + source.Replace("$", line).Replace("#", "internal")));
    }

    [Theory]
    [InlineData("class Spy : X { public int Calls { get; set; } }")]
    [InlineData("class Expired : E { public int Year { get; set; } }")]
    public async Task Subclass_InAProjectThatReferencesTheContract_IsAWarning(string source)
    {
        using var image = new MemoryStream();
        var library = GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + Contract + Failing))
            .WithAssemblyName("Library");
        Assert.True(library.WithOptions(library.Options.WithGeneralDiagnosticOption(ReportDiagnostic.Default)).Emit(image).Success);
        var warning = Assert.Single(await AnalyzeAsync(source, MetadataReference.CreateFromImage(image.ToArray())));
        Assert.Equal("RPCNET039", warning.Id);
        Assert.Contains("move it to Library and add", warning.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[DerivedTypeShape(typeof(Y), Tag = 0)]", "", "Nerdbank.MessagePack")]
    [InlineData("[MessagePack.Union(0, typeof(Y))]", "[MessagePack.MessagePackObject]", "MessagePack")]
    public async Task Fallback_WithAKeyOfItsOwn_IsAnError(string listing, string mark, string library)
    {
        var source = $$"""
            {{Contract}}
            [RpcFallbackType(typeof(Y))] {{listing}} public abstract record X([property: {{library}}.Key(0)] int Amount);
            {{mark}} public record Y(int Amount $) : X(Amount);
            namespace MessagePack
            {
                public class MessagePackObjectAttribute : Attribute;
                public class KeyAttribute(int key) : Attribute;
                public class UnionAttribute(int key, Type type) : Attribute;
            }

            namespace RpcNet.Serialization
            {
                public static class MessagePackCSharpRpcSerializer { public static void RegisterAttributedTypes() { } }
            }
            """;
        Assert.Empty(await AnalyzeAsync(source.Replace("$", "")));
        var error = Assert.Single(await AnalyzeAsync(source.Replace("$", $", [property: {library}.Key(1)] int Fee = 0")));
        Assert.Equal("RPCNET016", error.Id);
        Assert.Contains("has the key 1", error.GetMessage(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Contract_InAGeneratedFile_IsChecked()
    {
        var source = $"// <auto-generated/>\n{AnalyzerHarness.Usings}{Usings}{Contract} public record X([property: JsonIgnore] int Pin);";
        var diagnostics = await AnalyzerHarness.AnalyzeAsync(GeneratorHarness.Compile(GeneratorHarness.Parse(source)));
        Assert.Equal("RPCNET034", Assert.Single(diagnostics).Id);
    }

    /// <summary>The harness would treat warnings as errors.</summary>
    private static Task<ImmutableArray<Diagnostic>> AnalyzeAsync(string source, params MetadataReference[] references)
    {
        var compilation = GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + Usings + source)).AddReferences(references);
        return AnalyzerHarness.AnalyzeAsync(compilation.WithOptions(compilation.Options.WithGeneralDiagnosticOption(ReportDiagnostic.Default)));
    }

    private static void AssertOnlyIdArrives<T>(T value) => Assert.All(CompiledMessages.Serializers, serializer => Assert.Equal(
        "X { Id = 7, Hash =  }", CompiledMessages.Read<T>(serializer, CompiledMessages.Write(serializer, value))!.ToString()));
}
