using Microsoft.CodeAnalysis;
using RpcNet.Generators.Analysis;

namespace RpcNet.Generators.Tests.Analysis;

public sealed class ContractAnalyzerTests
{
    public static TheoryData<string, string> Members => new()
    {
        { "ValueTask<int> A(CancellationToken t);", "" },
        { "Task<string[]> A(List<int> a, Guid? b, ReadOnlyMemory<byte> c, Uri d, CancellationToken t);", "" },
        { "int A(CancellationToken t);", "RPCNET002" },
        { "void A(CancellationToken t);", "RPCNET002" },
        { "ref ValueTask A(CancellationToken t);", "RPCNET002" },
        { "IEnumerable<int> A(CancellationToken t);", "RPCNET002" },
        { "Task<IAsyncEnumerable<int>> A(CancellationToken t);", "RPCNET002" },
        { "ValueTask A(ref int a);", "RPCNET003" },
        { "ValueTask A(in int a);", "RPCNET003" },
        { "ValueTask A(out int a);", "RPCNET003" },
        { "ValueTask A(Action a);", "RPCNET003" },
        { "ValueTask A(Span<byte> a);", "RPCNET003" },
        { "unsafe ValueTask A(int* a);", "RPCNET003" },
        { "ValueTask A(CancellationToken t, int a);", "RPCNET003" },
        { "ValueTask A(); ValueTask A(int a);", "RPCNET004" },
        { "ValueTask A(); ValueTask AAsync(int a);", "RPCNET007" },
        { "ValueTask A(); [RpcMethod(Name = \"B\")] ValueTask A(int a);", "" },
        { "[RpcMethod(Name = \"B\")] ValueTask A(); ValueTask B();", "RPCNET007" },
        { "ValueTask A<T>(T a);", "RPCNET005" },
        { "int P { get; }", "RPCNET006" },
        { "int this[int i] { get; }", "RPCNET006" },
        { "event Action E;", "RPCNET006" },
        { "static abstract ValueTask A();", "RPCNET006" },
        { "static int One => 1; const int Two = 2; int Three => 3; class Nested; ValueTask A() => default;", "" },
        { "[RpcMethod(Name = \"a/b\")] ValueTask A();", "RPCNET008" },
        { "[RpcMethod(Name = \"\")] ValueTask A();", "RPCNET008" },
        { "ValueTask Ä();", "RPCNET008" },
        { "ValueTask A(IAsyncEnumerable<int> a, IAsyncEnumerable<int> b);", "RPCNET009" },
        { "Task A([RpcAffinityKey] decimal a);", "RPCNET027" },
        { "Task A([RpcAffinityKey] int[] a);", "RPCNET027" },
        { "Task A([RpcAffinityKey] CancellationToken a);", "RPCNET027" },
        { "Task A([RpcAffinityKey] IAsyncEnumerable<int> a);", "RPCNET027" },
        { "Task A([RpcAffinityKey(\"Length\")] Stream a);", "RPCNET027" },
        { "Task A([RpcAffinityKey(\"Empty\")] string a);", "RPCNET027" },
        { "Task A([RpcAffinityKey] int a, [RpcAffinityKey] int b);", "RPCNET027" },
        { "ValueTask A([RpcResume] int a);", "RPCNET019" },
        { "IAsyncEnumerable<int> A([RpcResume] string a);", "RPCNET019" },
        { "IAsyncEnumerable<int> A([RpcResume] int a, [RpcResume] long b);", "RPCNET019" },
        { "IAsyncEnumerable<int> A([RpcResume] int a, IAsyncEnumerable<int> b);", "RPCNET019" },
        { "[RpcMethod(TimeoutMilliseconds = -1)] ValueTask A();", "RPCNET017" },
        { "[RpcMethod] ValueTask A() => default;", "RPCNET012" },
        { "ValueTask ServiceClient();", "RPCNET015" },
        { "ValueTask<object> A();", "RPCNET036" },
        { "ValueTask<List<dynamic>> A();", "RPCNET036" },
        { "ValueTask A(Stream[] a);", "RPCNET016" },
        { "IAsyncEnumerable<Stream> A();", "RPCNET016" },
        { "ValueTask A(MemoryStream a);", "RPCNET050" },
        { "Task<FileStream> A();", "RPCNET050" },
        { "ValueTask A(Stream a, IAsyncEnumerable<int> b);", "RPCNET009" },
        { "Task<Stream> A([RpcResume] int a);", "RPCNET019" },
        { "Task<Stream?> A([RpcResume] long a);", "RPCNET019" },
        { "Task<Stream> A(Stream a, [RpcResume] long b);", "RPCNET019" },
        { "ValueTask<Task<int>> A();", "RPCNET016" },
        { "ValueTask A(List<IAsyncEnumerable<int>> a);", "RPCNET016" },
    };

    public static TheoryData<string, string, string> Payloads => new()
    {
        { "ValueTask<Message> A();", "public record Message(int A);", "" },
        { "ValueTask A(IAsyncEnumerable<Message> a);", "public class Message;", "" },
        { "IAsyncEnumerable<Message> A();", "public struct Message;", "" },
        { "ValueTask<Message> A();", "[GenerateShape] public partial record Message(int A);", "" },
        { "ValueTask<Inner> A();", "[GenerateShape] public partial record Message(Inner A); public record Inner;", "" },
        { "ValueTask<List<Inner>> A();", "[GenerateShape] public partial record Message(List<Inner> A); public record Inner;", "" },
        { "ValueTask<List<Message>> A();", "[GenerateShape] public partial record Message(int A);", "" },
        { "ValueTask<DayOfWeek> A();", "", "" },
        { "ValueTask<Four> A();", "[System.Runtime.CompilerServices.InlineArray(4)] public struct Four { int _a; }", "RPCNET010" },
        { "ValueTask<Four<int>> A();", "[System.Runtime.CompilerServices.InlineArray(4)] public struct Four<T> { T _a; }", "RPCNET011" },
        { "ValueTask<(int, string)> A();", "", "" },
        { "ValueTask<(int A, string? B)> A();", "[GenerateShapeFor<(int, string)>] partial class Witness;", "" },
        { "ValueTask<DayOfWeek> A();", "[GenerateShapeFor(typeof(DayOfWeek))] partial class Witness;", "" },
    };

    /// <summary>Messages that would lose all or some of their members without an error at run time.</summary>
    public static TheoryData<string, string> Losses => new()
    {
        { "[GenerateShape] public partial record Message(object A);", "RPCNET036" },
        { "[GenerateShape] public partial record Message(List<Inner> A); public record Inner { public object? B { get; set; } }",
            "RPCNET036" },
        { "[GenerateShape] public partial record Message(Dictionary<string, object> A);", "RPCNET036" },
        { "[GenerateShape] public partial record Message(Exception A);", "RPCNET016" },
        { "[GenerateShape] public partial record Message(Action A);", "RPCNET016" },
        { "[GenerateShape] public abstract partial record Message(int A);", "RPCNET016" },
        { "[GenerateShape] public partial record Message(IShape A); public interface IShape { int Corners { get; } }", "RPCNET016" },
        { "[GenerateShape] public partial record Message(int A); public record Special(int A, int B) : Message(A);", "RPCNET030" },
        { "[GenerateShape] public partial record Message(Inner[] A); public class Inner; public class Special : Inner;", "RPCNET039" },
        { "[GenerateShape, DerivedTypeShape(typeof(One))] public abstract partial record Message; public record One : Message; public record Two : Message;", "RPCNET030" },
        { "[GenerateShape, DerivedTypeShape(typeof(Special))] public partial record Message(int A); public record Special(int A, int B) : Message(A);", "" },
        { "[GenerateShape, System.Runtime.Serialization.KnownType(typeof(Special))] public partial record Message; public record Special(int B) : Message;", "" },
        { "[GenerateShape] public partial record Message(IEnumerable<int> A, IReadOnlyDictionary<string, string> B, Uri C, Version D, (int, string) E);", "" },
        { "[GenerateShape] public partial record Message(int A) { [PropertyShape(Ignore = true)] public object? B { get; set; } }", "" },
        { "[GenerateShape] public partial record Message(int A) { [System.Runtime.Serialization.IgnoreDataMember] public object? B { get; set; } }", "" },
        { "[GenerateShape] public partial record Message(int A) { public object B => A; private object? C { get; set; } internal object? D; }", "RPCNET039,RPCNET033" },
        { "[GenerateShape] public partial class Message { public Message? Next { get; set; } public List<Message> All { get; } = []; }", "" },
        { "[GenerateShape, Nerdbank.MessagePack.MessagePackConverter(typeof(int))] public partial class Message { public object? A { get; set; } }", "" },
    };

    /// <summary>Messages with attributes of MessagePack-CSharp, with and without the package that supports them.</summary>
    public static TheoryData<string, bool, string> OfMessagePack => new()
    {
        { "[MessagePackObject] public class Message;", false, "RPCNET031" },
        { "[MessagePackObject] public class Message;", true, "" },
        { "[Union(0, typeof(One))] public interface Message; [MessagePackObject] public class One : Message;", true, "" },
        { "[Union(0, typeof(One))] public interface Message; [MessagePackObject] public class One : Message; [MessagePackObject] public class Two : Message;", true, "RPCNET030" },
        { "[MessagePackObject] public class Message; [MessagePackObject] public class Special : Message { [Key(0)] public int A; }", true, "RPCNET030" },
        { "[GenerateShape] public partial record Message(Inner A); [MessagePackObject] public class Inner;", false, "RPCNET031" },
        { "[GenerateShape] public partial record Message(Inner A); [MessagePackObject] public class Inner { [IgnoreMember] public int A { get; set; } }", true, "" },
        { "[GenerateShape, MessagePackObject] public partial class Message { [IgnoreMember] public int A { get; set; } }", true, "RPCNET032" },
        { "[GenerateShape, MessagePackObject] public partial class Message { [IgnoreMember] public int A { get; set; } }", false, "RPCNET032" },
        { "[GenerateShape] public partial class Message { [IgnoreMember] public int A { get; set; } }", true, "RPCNET032" },
        { "[GenerateShape, MessagePackObject] public partial class Message { [IgnoreMember, PropertyShape(Ignore = true)] public int A { get; set; } }", true, "" },
        { "[GenerateShape, MessagePackObject] public partial class Message { [Key(0)] public int A { get; set; } }", true, "" },
    };

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Losses))]
    public async Task Message_ThatWouldLoseValues_IsDiagnosed(string types, string expected)
    {
        var ids = await AnalyzerHarness.IdsAsync("ValueTask A(Message a);", types);
        Assert.Equal(expected, string.Join(",", ids));
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(OfMessagePack))]
    public async Task Message_WithMessagePacksAttributes_IsDiagnosed(string types, bool isReferenced, string expected)
    {
        const string Attributes = """
            namespace MessagePack
            {
                public sealed class MessagePackObjectAttribute : System.Attribute;
                public sealed class IgnoreMemberAttribute : System.Attribute;
                public sealed class KeyAttribute(int key) : System.Attribute { public int Key => key; }
                [System.AttributeUsage(System.AttributeTargets.All, AllowMultiple = true)]
                public sealed class UnionAttribute(int key, System.Type type) : System.Attribute { public int Key => key; public System.Type Type => type; }
            }
            """;
        const string Package = """
            namespace RpcNet.Serialization
            {
                public static class MessagePackCSharpRpcSerializer { public static void RegisterAttributedTypes() { } }
            }
            """;
        foreach (var payload in new[] { "Message", "List<Message>" })
        {
            if (payload != "Message" && types.Contains("GenerateShape"))
            {
                continue;
            }

            var ids = (await AnalyzerHarness.AnalyzeAsync($$"""
                using MessagePack;
                [RpcService("s")] public interface IService { ValueTask A({{payload}} a, CancellationToken t); }
                {{types}}
                {{Attributes}}
                {{(isReferenced ? Package : "")}}
                """)).Select(static d => d.Id);
            Assert.Equal(expected, string.Join(",", ids));
        }
    }

    /// <summary>The contract is in a package, and the application has a class that derives from its message.</summary>
    [Fact]
    public async Task Class_DerivedFromAMessageOfAnotherAssembly_IsDiagnosed()
    {
        var contracts = GeneratorHarness.WithGenerated(GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + """
            #pragma warning disable CS1591
            [RpcService("s")] public interface IService { ValueTask AddAsync(IAsyncEnumerable<Message> messages, CancellationToken t); }
            [GenerateShape] public partial class Message;
            public class Unused;
            """)).WithAssemblyName("Lib"));
        using var image = new MemoryStream();
        Assert.True(contracts.Emit(image).Success);
        var application = GeneratorHarness.Compile(GeneratorHarness.Parse("public class Special : Message { public int A; } public class Other : Unused;"))
            .AddReferences(MetadataReference.CreateFromImage(image.ToArray()));
        var diagnostic = Assert.Single(await AnalyzerHarness.AnalyzeAsync(application));
        Assert.Equal("RPCNET039", diagnostic.Id);
        Assert.Contains("'Special'", diagnostic.GetMessage());
        Assert.Contains("'Message'", diagnostic.GetMessage());
    }

    [Theory]
    [MemberData(nameof(Members))]
    public async Task Contract_WithMembers_IsDiagnosed(string members, string expected)
    {
        var ids = await AnalyzerHarness.IdsAsync(members);
        Assert.Equal(expected, string.Join(",", ids));
    }

    [Theory]
    [MemberData(nameof(Payloads))]
    public async Task Contract_WithPayloads_IsDiagnosed(string members, string types, string expected)
    {
        var ids = await AnalyzerHarness.IdsAsync(members, types);
        Assert.Equal(expected, string.Join(",", ids));
    }

    [Theory]
    [InlineData("[RpcService(\"a b\")] interface IA;", "RPCNET008")]
    [InlineData("[RpcService(\"\")] interface IA;", "RPCNET008")]
    [InlineData("[RpcService(\"a/b\")] interface IA;", "RPCNET008")]
    [InlineData("[RpcService(\"a\")] interface IA<T>;", "RPCNET013")]
    [InlineData("class Outer<T> { [RpcService(\"a\")] internal interface IA; }", "RPCNET013")]
    [InlineData("[RpcService(\"a\")] file interface IA;", "RPCNET014")]
    [InlineData("class Outer { [RpcService(\"a\")] private interface IA; }", "RPCNET014")]
    [InlineData("[RpcService(\"a\")] interface IA; class AClient;", "RPCNET015")]
    [InlineData("[RpcService(\"a\")] interface IA; [RpcService(\"b\")] interface A;", "RPCNET015")]
    [InlineData("[RpcService(\"a\")] interface IA; [RpcService(\"a\")] interface IB;", "RPCNET018")]
    [InlineData("[RpcService(\"a\")] interface IA; [RpcService(\"b\")] interface IB;", "")]
    [InlineData("interface IA { [RpcMethod] Task A(CancellationToken t); }", "RPCNET012")]
    [InlineData("interface IA { [RpcMethod] Task A(CancellationToken t); } [RpcService(\"b\")] interface IB : IA;", "")]
    [InlineData("class A { [RpcMethod] Task M(CancellationToken t) => Task.CompletedTask; }", "RPCNET012")]
    public async Task Interface_IsDiagnosed(string source, string expected)
    {
        var diagnostics = await AnalyzerHarness.AnalyzeAsync(source);
        Assert.Equal(expected, string.Join(",", diagnostics.Select(d => d.Id)));
    }

    [Fact]
    public async Task ServiceName_Of200Characters_IsTheLongest()
    {
        Assert.Empty(await AnalyzerHarness.AnalyzeAsync($"[RpcService(\"{new string('a', 200)}\")] interface IA;"));
        Assert.Single(await AnalyzerHarness.AnalyzeAsync($"[RpcService(\"{new string('a', 201)}\")] interface IA;"));
    }

    [Fact]
    public async Task Method_WithoutToken_IsMentionedAtItsName()
    {
        var diagnostic = Assert.Single(
            await AnalyzerHarness.AnalyzeAsync("[RpcService(\"a\")] interface IA { Task RunAsync(int a); }"));
        Assert.Equal("RPCNET001", diagnostic.Id);
        Assert.Equal(DiagnosticSeverity.Info, diagnostic.Severity);
        var span = diagnostic.Location.SourceSpan;
        Assert.Equal("RunAsync", diagnostic.Location.SourceTree!.ToString().Substring(span.Start, span.Length));
    }

    [Fact]
    public async Task Contract_WithError_GetsNoCode()
    {
        var source = AnalyzerHarness.Usings + "[RpcService(\"a\")] interface IA { void Bad(); Task Good(); }";
        Assert.Empty(GeneratorHarness.Generate(GeneratorHarness.Compile(GeneratorHarness.Parse(source))));
        Assert.NotEmpty(await AnalyzerHarness.AnalyzeAsync("[RpcService(\"a\")] interface IA { void Bad(); Task Good(); }"));
    }

    [Fact]
    public async Task SnapshotContracts_HaveNoErrors()
    {
        foreach (var source in Emit.Sources.All.Values)
        {
            var diagnostics = await AnalyzerHarness.AnalyzeAsync(GeneratorHarness.Compile(GeneratorHarness.Parse(source)));
            Assert.Empty(diagnostics.Where(d => d.Id != "RPCNET001").Select(d => d.ToString()));
        }
    }

    [Fact]
    public void Rules_All_HaveAHelpPageAndAreReleased()
    {
        var repository = Repository.Root;
        var released = File.ReadAllText(
            Path.Combine(repository, "src", "RpcNet.Generators", "AnalyzerReleases.Unshipped.md"));
        foreach (var rule in new ContractAnalyzer().SupportedDiagnostics)
        {
            var page = Path.Combine(repository, "docs", "reference", "diagnostics", rule.Id + ".md");
            Assert.True(File.Exists(page), $"{page} is missing");
            Assert.Contains(rule.Title.ToString(), File.ReadLines(page).First(), StringComparison.Ordinal);
            Assert.Equal($"docs/reference/diagnostics/{rule.Id}.md", rule.HelpLinkUri);
            Assert.Contains(rule.Id, released, StringComparison.Ordinal);
        }
    }
}
