using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Analysis;
using RpcNet.Generators.Tests.Analysis;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>Whole declarations that the random ones don't cover. X is the message, and X1, X2 and so on are its parts.</summary>
[Tier(Tier.CI)]
public sealed class DeclarationTests
{
    /// <summary>The declaration and a value. With [GenerateShape], the bytes are also compared with the library's.</summary>
    private static readonly (string Source, string Value)[] Arriving =
    [
        ("public class X(int count, string name) { public int Count => count; public string Name { get; } = name; }", "new(3, \"a\")"),
        ("public class X { private X() { } public int A { get; private set; } public static X Of(int a) => new() { A = a }; }", "X.Of(3)"),
        ("public class X { [Obsolete(\"\", true)] public X() { } public X(string text) { A = text.Length; } public int A { get; set; } }", "new(\"ab\")"),
        ("public struct X { public required int A; public required string @class { get; init; } }", "new() { A = 1, @class = \"c\" }"),
        ("public readonly struct X { public X(in decimal a) { A = a; } public decimal A { get; } }", "new(2)"),
        ("public class X { public X(List<int> a, DateOnly? b = null) { A = a; B = b ?? default; } public IReadOnlyList<int> A { get; } public DateOnly B { get; } }", "new([1], DateOnly.MaxValue)"),
        ("public class X { public X(IEnumerable<int> a) { A = a.Reverse().ToList(); } public IReadOnlyList<int> A { get; } }", "new([1, 2])"),
        ("public abstract class X1 { public abstract int A { get; } public virtual int B { get; set; } } public class X : X1 { public override int A { get; } = Random.Shared.Next(); public override int B { get; set; } }", "new() { B = 2 }"),
        ("public class X1<T> where T : class, new() { public class X2<U> where U : unmanaged { public (T, U[]) A { get; init; } } } public record X(X1<List<int>>.X2<int> A);", "new(new() { A = ([1], [2]) })"),
        ("public class X { public X Next { get; private set; } public static X Two() => new() { Next = new() }; }", "X.Two()"),
        ("public class X1 { static readonly List<int> None = []; public X1() { A = None; } public List<int> A { get; private set; } public static X1 Of(int a) => new() { A = [a] }; } public record X(X1 A, X1 B);", "new(X1.Of(1), X1.Of(2))"),
        ("public class X1<T> { readonly T _value; public X1(T value, bool ok) { _value = value; Ok = ok; } public bool Ok { get; } public T Value => Ok ? _value : throw new Exception(); } public record X(X1<string> A, X1<int> B);", "new(new(null, false), new(2, true))"),
        ("public class X1 { public X1(int value) { Value = value > 0 ? value : throw new Exception(); } public X1(string error) { Error = error.Trim(); } public int Value { get; } public string Error { get; } } public record X(X1 A, X1 B);", "new(new(1), new(\"e\"))"),
        ("public class X { private X() { } public X(int left) { Left = left > 0 ? left : throw new Exception(); } public int Left { get; private set; } public X Take() { Left--; return this; } }", "new X(1).Take()"),
        ("public class X { int _stars; public int Stars { get => _stars; private set => _stars = value > 0 ? value : throw new Exception(); } }", "new()"),
        ("public readonly struct X { public X(string code) { Code = code.Trim(); } public string Code { get; } }", "default"),
        ("public class X { public int Value { get; set => field = Math.Min(value, Max); } public int Max { get; set; } = 10; }", "new() { Max = 100, Value = 50 }"),
        ("public class X { public string City { get; set => field = value; } public string Country { get; set { field = value; City = null; } } }", "new() { Country = \"a\", City = \"b\" }"),
        ("public class X(string first, string last) { public string Name { get; } = first + last; }", "new(\"a\", \"b\")"),
        ("public class X : List<X>;", "[[], [[]]]"),
        ("public class X : KeyedCollection<int, string> { protected override int GetKeyForItem(string item) => item.Length; }", "[\"a\", \"bb\"]"),
        ("public class X() : Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);", "new() { [\"a\"] = 1 }"),
        ("public class X(IList<int> all) : ReadOnlyCollection<int>(all);", "new([1, 2])"),
        ("public record X(List<int> Items, int Total) : IEnumerable<int> { public IEnumerator<int> GetEnumerator() => Items.GetEnumerator(); System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator(); }", "new([1], 9)"),
        ("public class X1 { public int A { get; set; } } public record X(HashSet<X1> Set);", "new([new(), new()])"),
        ("[System.Text.Json.Serialization.JsonDerivedType(typeof(X1), \"one\")] public interface X; public record struct X1(int A) : X;", "new X1(4)"),
        ("public class X1 { public int A { get; private set; } = Random.Shared.Next(); } public record X(X1[,] Grid);", "new(new X1[,] { { new() }, { new() } })"),
        ($"public record X({string.Join(", ", Enumerable.Range(0, 70).Select(i => $"int A{i} = 1"))});", "new(A69: 5)"),
        ("[GenerateShape] public partial record X([property: Key(3)] int A, [property: Key(1)] string B);", "new(1, \"b\")"),
        ("[GenerateShape] public partial record X;", "new()"),
        ("[GenerateShape] public partial record X(X1[] All); [DerivedTypeShape(typeof(X2)), DerivedTypeShape(typeof(X3), Tag = 7), DerivedTypeShape(typeof(X4<int>))] public record X1; public record X2(int A) : X1; public record X3(int A) : X2(A); public record X4<T>(T A) : X1;", "new([new X1(), new X2(1), new X3(2), new X4<int>(3), null])"),
        ("[GenerateShape] public partial record X(X1<int> A); [DerivedTypeShape(typeof(X2<>))] public abstract record X1<T>; public record X2<T>(T A) : X1<T>;", "new(new X2<int>(1))"),
        ("[GenerateShape, DerivedTypeShape(typeof(X1))] public abstract partial record X; [DerivedTypeShape(typeof(X2))] public record X1 : X; public record X2(int A) : X1;", "new X2(1)"),
        ("[GenerateShape, DataContract] public partial class X { [DataMember(Name = \"b\", Order = 2)] public int A { get; set; } [DataMember] private int _c = Random.Shared.Next(); public int D { get; set; } }", "new() { A = 1 }"),
        ("[GenerateShape] public partial class X { [UseComparer(typeof(StringComparer), nameof(StringComparer.OrdinalIgnoreCase))] public HashSet<string> A { get; set; } }", "new() { A = new(StringComparer.OrdinalIgnoreCase) { \"a\" } }"),
        ("[GenerateShape] public partial class X : IMessagePackSerializationCallbacks { public int A { get; set; } [IgnoreDataMember] public int B; public void OnAfterDeserialize() => B = A; }", "new() { A = 2, B = 2 }"),
        ("[GenerateShape] public partial class X { public int A { get; set; } [PropertyShape] private UnusedDataPacket Rest { get; set; } }", "new() { A = 2 }"),
        ("[GenerateShape] public partial class X { [MessagePackConverter(typeof(X1))] public int A { get; set; } public int B { get; set; } } public class X1 : MessagePackConverter<int> { public override int Read(ref MessagePackReader r, SerializationContext c) => int.Parse(r.ReadString()); public override void Write(ref MessagePackWriter w, in int v, SerializationContext c) => w.Write($\"{v}\"); }", "new() { A = 1, B = 2 }"),
        ("[GenerateShape, MessagePackConverter(typeof(X1))] public partial record X(X2 A); public record X2(int B); public class X1 : MessagePackConverter<X> { public override X Read(ref MessagePackReader r, SerializationContext c) => new(c.GetConverter<X2>(c.TypeShapeProvider).Read(ref r, c)); public override void Write(ref MessagePackWriter w, in X v, SerializationContext c) => c.GetConverter<X2>(c.TypeShapeProvider).Write(ref w, v.A, c); }", "new(new X2(1))"),
        ("[GenerateShape] public partial record X(X1 A, X1? B); [TypeShape(Marshaler = typeof(X2))] public struct X1(long ticks) { public long Get() => ticks; } public class X2 : IMarshaler<X1, long> { public long Marshal(X1 v) => v.Get(); public X1 Unmarshal(long v) => new(v); }", "new(new(5), new(6))"),
    ];

    [Theory]
    [InlineData(Home.Source)]
    [TierData(Tier.Nightly, Home.OtherAssembly)]
    [InlineData(Home.ReferenceAssembly)]
    public void Declaration_Sent_Arrives(Home home)
    {
        var cases = Arriving.Where(c => home == Home.Source || !c.Source.Contains("GenerateShape")).Select((c, i) => (c.Source, c.Value, Name: $"C{i}_")).ToList();
        var source = string.Concat(cases.Select(c => Regex.Replace($"{c.Source} public static class X0 {{ public static X Make() => {c.Value}; }}\n", @"\bX(?=\d?\b)", c.Name)));
        var compiled = new CompiledMessages("using System.Runtime.Serialization; using Nerdbank.MessagePack;\n" + source, cases.Select(c => c.Name), home);
        Assert.All(cases, c =>
        {
            if (compiled.LossesOf(c.Name) is [var diagnostic, ..])
            {
                Assert.True(home == Home.ReferenceAssembly, diagnostic.ToString());
                return;
            }

            compiled.WithValue(c.Name + "0", CompiledMessages.AssertArrives<object>);
            if (c.Source.Contains("GenerateShape"))
            {
                compiled.WithValue(c.Name + "0", GeneratedTypeTests.AssertSameBytes<object>);
            }
        });
    }

    [Theory]
    [InlineData("public class X { [JsonIgnore] public string? Hash { get; set; } }", "RPCNET034", "'X.Hash' has [JsonIgnore], but is sent")]
    [InlineData("public class X { [JsonIgnore] public string? Hash { get; private set; } }", "RPCNET039", "isn't sent")]
    [InlineData("public record X([property: JsonIgnore] string Hash);", "RPCNET034", "X.Hash")]
    [InlineData("public class X { [NonSerialized] public int A; }", "RPCNET034", "X.A")]
    [InlineData("public class X { [field: NonSerialized] public int A { get; set; } }", "RPCNET034", "X.A")]
    [InlineData("public struct X(long ticks) { public long Get() => ticks; }", "RPCNET033", "X.ticks")]
    [InlineData("public sealed class X { public static readonly X Open = new(1); private X(int id) => Id = id; public int Id { get; } }", "RPCNET039", "'Open'")]
    [InlineData("public class X { int _bits; public bool A { get => (_bits & 1) != 0; set => _bits |= value ? 1 : 0; } public void Mark() => _bits |= 2; }", "RPCNET039", "X._bits")]
    [InlineData("public class X { int? _n; public int N { get => _n ?? 0; set => _n = value; } }", "RPCNET039", "X._n")]
    [InlineData("public class X { public X() { Y.Changed += () => { }; } public Y Y { get; } = new(); } public class Y { public event Action? Changed; public int A; }", "RPCNET033", "subscribe")]
    [InlineData("public class X { List<Y> _all = []; public IReadOnlyList<Y> All => _all; public void Add(Y y) => _all.Add(y); } public class Y { public X? Owner { get; set; } }", "RPCNET033", "'Owner'")]
    [InlineData("public class X { public Y? Part { get; } } public class Y { public X? Whole { get; } }", "RPCNET033", "Y.Whole")]
    [InlineData("public class X(int other) { public HashSet<string> A { get; } = new(other, StringComparer.OrdinalIgnoreCase); }", "RPCNET039", "initializers")]
    [InlineData("public class X { [System.Runtime.Serialization.OnDeserialized] void Done() { } }", "RPCNET039", "'Done'")]
    [InlineData("public class X : List<int> { public int Total { get; set; } }", "RPCNET033", "X.Total")]
    [InlineData("public class Y { public int A { get; set; } } public class X : Y { public new string? A { get; set; } }", "RPCNET033", "Y.A")]
    [InlineData("public class X { public List<Y> Lines { get; } = []; } public class Y { public X? Order { get; private set; } }", "RPCNET033", "Y.Order")]
    [InlineData("public class X { public object Tag { get; } = 1; }", "RPCNET039", "X.Tag")]
    [InlineData("[DerivedTypeShape(typeof(Y))] public record X; public record Y(Action A) : X;", "RPCNET039", "Y.A")]
    [InlineData("public class X { [Nerdbank.MessagePack.Key(0)] public int A { get; set; } public int B { get; private set; } }", "RPCNET033", "X.B")]
    [InlineData("public record X(SortedSet<Y> A); public record Y;", "RPCNET039", "X.A")]
    [InlineData("public record X(System.Text.StringBuilder A);", "RPCNET035", "IMarshaler<System.Text.StringBuilder")]
    [InlineData("[GenerateShape] public partial record X(System.Numerics.Decimal64 A);", "RPCNET035", "Decimal64")]
    [InlineData("[RpcJson] public record X(System.Numerics.Complex<float> A);", "RPCNET033", "as zero")]
    [InlineData("public record X(Y<int> A); public record Y<T>(Y<List<T>> B);", "RPCNET016", "nested")]
    [InlineData("public class X { [JsonIgnore, PropertyShape] public int A { get; set; } [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? B { get; set; } [JsonIgnore] public int C => A; }", null, null)]
    [InlineData("public class X { private readonly object _gate = new(); [NonSerialized] private int _cache; private int _a; [System.Runtime.Serialization.IgnoreDataMember] public int A => _a; }", null, null)]
    public async Task Declaration_Analyzed_NamesWhatIsLost(string source, string? id, string? text)
    {
        var diagnostics = await AnalyzerHarness.AnalyzeAsync(
            "using System.Text.Json.Serialization; [RpcService(\"s\")] public interface IService { Task<X> A(X x, CancellationToken t); }" + source);
        Assert.Equal(id, diagnostics.DistinctBy(d => d.GetMessage()).SingleOrDefault()?.Id);
        Assert.All(diagnostics, d => Assert.Contains(text!, d.GetMessage(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Home.OtherAssembly, "public class X { [NonSerialized] public int A; }", "RPCNET034")]
    [InlineData(Home.OtherAssembly, "public class X { private string _card; public X(string number) => _card = number; public string Card => _card[^4..]; }", "RPCNET035")]
    [InlineData(Home.ReferenceAssembly, "public class X { private List<int> _a; public IReadOnlyList<int> A => _a; }", "RPCNET039")]
    [InlineData(Home.ReferenceAssembly, "public struct X { private long _ticks; }", "RPCNET035")]
    [InlineData(Home.ReferenceAssembly, "public class X; public class Y : X;", "RPCNET039")]
    public void Declaration_InAnotherAssembly_IsDiagnosed(Home home, string source, string id) =>
        Assert.Equal(id, Assert.Single(new CompiledMessages(source, ["X"], home).DiagnosticsOf("X")).Id);

    /// <summary>The IL of such a method has no state machine, so it looks as if the method had finished when it returns.</summary>
    [Fact]
    public async Task Setter_ThatStoresInARuntimeAsyncMethod_IsNotTakenForPlainStorage()
    {
        const string Source = """
            public class X
            {
                int _a;
                public int A { get => _a; set => _ = StoreAsync(value); }
                async Task StoreAsync(int value) { await Task.Delay(1); _a = value; }
            }
            """;
        var options = GeneratorHarness.ParseOptions.WithFeatures([new("runtime-async", "on")]);
        var library = GeneratorHarness.Compile(CSharpSyntaxTree.ParseText(TypeGenerator.Usings + Source, options));
        var contract = GeneratorHarness.Compile(GeneratorHarness.Parse(
            AnalyzerHarness.Usings + "[RpcService(\"s\")] public interface IService { Task A(X x, CancellationToken t); }"));

        var diagnostics = await AnalyzerHarness.AnalyzeAsync(
            contract.AddReferences(CompiledMessages.Save(CompiledMessages.Emit(library.WithAssemblyName("Library"), new()))));

        Assert.Equal("RPCNET039", Assert.Single(diagnostics).Id);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("[System.Text.Json.Serialization.JsonConverter(typeof(object))]", "global::Id")]
    public async Task Type_CompletedByAnotherGenerator_IsAnError(string attribute, string? jsonType)
    {
        var source = GeneratorHarness.Compile(GeneratorHarness.Parse(
            AnalyzerHarness.Usings + "[RpcService(\"s\")] public interface IService { Task A(Id id, CancellationToken t); } public partial struct Id;"));
        var whole = GeneratorHarness.WithGenerated(source).AddSyntaxTrees(GeneratorHarness.Parse(attribute + "partial struct Id { public int Value { get; } }", "Id.g.cs"));
        var diagnostics = await whole.WithAnalyzers([new ContractAnalyzer()]).GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);
        var error = Assert.Single(diagnostics);
        Assert.Equal(("RPCNET033", jsonType), (error.Id, error.Properties.GetValueOrDefault("JsonType")));
        Assert.Contains("another source generator", error.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("new RpcNet.Server.RpcServiceMap().MapUnary<X, int>(\"a/b\", (x, c, t) => default)")]
    [InlineData("((RpcNet.Client.RpcChannel)null!).CallAsync<int, X>(\"a/b\", 1)")]
    public async Task Type_OfAMethodWithoutAContract_IsAMessageToo(string call)
    {
        var source =
            GeneratorHarness.Compile(GeneratorHarness.Parse($"public record X(int A, System.Action B) {{ static object M() => {call}; }}"));
        Assert.Contains("typeof(global::X)", GeneratorHarness.Generate(source)["RpcNet.Messages.g.cs"], StringComparison.Ordinal);
        Assert.Equal(DiagnosticSeverity.Warning, Assert.Single(await AnalyzerHarness.AnalyzeAsync(source)).DefaultSeverity);
    }
}
