using Microsoft.CodeAnalysis;
using RpcNet.Generators.Tests.Analysis;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>How many diagnostics the types of a package get, and where.</summary>
[Tier(Tier.CI)]
public sealed class LibraryDiagnosticTests
{
    private static readonly MetadataReference Library = CompiledMessages.Save(CompiledMessages.Emit(GeneratorHarness.Compile(GeneratorHarness.Parse("""
        using System.Runtime.Serialization;
        using System.Text.Json.Serialization;
        public struct Moment { long _ticks; }
        public class Period { public Moment Start { get; set; } public Moment[] Pauses { get; set; } }
        public class Customer { public Card Card { get; set; } public Bank Bank { get; set; } }
        public class Card { [JsonInclude] internal string Token { get; set; } public int Year { get; set; } }
        public class Bank { [JsonInclude] internal string Token { get; set; } public int Code { get; set; } }
        public class Box<T>(long id) { long _id = id; public T Value { get; set; } }
        public class Result<T> { public T Value { get; set; } }
        public class Result : Result<Result> { public int Code { get; set; } }
        public class Batch<T> : Result<T[]> { public int Total { get; set; } }
        [DataContract] public class Query { public string Term { get; set; } }
        public class Cached { [IgnoreDataMember] public string Text { get; set; } }
        public interface ISource;
        public class Sources : System.Text.Json.Serialization.JsonStringEnumConverter;
        public class Account { [JsonConverter(typeof(Sources))] public ISource Source { get; set; } public Part0 First { get; set; } }
        public class Wallet { [JsonInclude] internal string Token { get; set; } public Part0 First { get; set; } }
        public class Reply { public System.Net.Http.Headers.HttpResponseHeaders Headers { get; set; } internal int Retries { get; set; } }
        public class Address { [JsonIgnore] public Reply Reply { get; set; } public string City { get; set; } }
        public class User { [JsonIgnore] public string PasswordHash { get; set; } }
        public class Letter { public System.Text.StringBuilder Body { get; internal set; } }
        public class Part300;
        """ + string.Concat(Enumerable.Range(0, 300).Select(i => $"public class Part{i} {{ public Part{i + 1} Next {{ get; set; }} }}")))).WithAssemblyName("Library"), new()));

    [Theory]
    [InlineData("Moment a, Moment? b, List<Moment> c, Period d, Mine e", "RPCNET035 a")]
    [InlineData("Mine a, Moment b", "RPCNET035 First")]
    [InlineData("Customer a, Customer[] b", "RPCNET035 a")]
    [InlineData("Box<int> a, Box<string> b", "RPCNET035 a")]
    [InlineData("Box<Mine> a", "RPCNET035 a, RPCNET035 First")]
    [InlineData("Result<string> a, Cached b", "")]
    [InlineData("Result<int[]> a, Result<long[]> b", "RPCNET039 a")]
    [InlineData("Payer a", "RPCNET016 a")]
    [InlineData("Query a", "RPCNET039 a")]
    [InlineData("Address a", "RPCNET039 a")]
    [InlineData("User a", "RPCNET034 a")]
    [InlineData("Letter a", "RPCNET033 a")]
    [InlineData("IShape a, List<IShape> b", "RPCNET016 a")]
    public async Task Cause_ReachedInManyWays_IsReportedOnce(string parameters, string expected) => Assert.Equal(
        expected, string.Join(", ",
            (await AnalyzeAsync(parameters)).Select(d => $"{d.Id} {d.Location.SourceTree!.GetText().ToString(d.Location.SourceSpan)}")));

    [Fact]
    public async Task TypeOfAPackage_WithJson_IsAdvisedOneLineAndNoAttribute()
    {
        var diagnostic = Assert.Single(await AnalyzeAsync("Customer a"));
        Assert.Equal("global::Customer", diagnostic.Properties["JsonType"]);
        Assert.EndsWith(
            "1 more such problem. To send 'Customer' as its JSON, add [assembly: RpcJson(typeof(Customer))]. "
            + "If that's intended, add [SuppressMessage(\"RpcNet\", \"RPCNET035\")] here.",
            diagnostic.GetMessage());
    }

    [Theory]
    [InlineData("", "Account", false)]
    [InlineData("#pragma warning disable RPCNET016", "Account", true)]
    [InlineData("", "Part0", true)]
    [InlineData("", "Wallet", true)]
    public void LargeType_OfAPackage_GetsCodeUnlessItCantBeSent(string pragma, string type, bool hasCode)
    {
        var source = GeneratorHarness.Parse(
            $"{AnalyzerHarness.Usings}{pragma}\n[RpcService(\"s\")] public interface IService {{ Task A({type} a); }}");
        var files = GeneratorHarness.Generate(GeneratorHarness.Compile(source).AddReferences(Library));
        Assert.Equal(hasCode, files.GetValueOrDefault("RpcNet.Messages.g.cs", "").Contains("Part300", StringComparison.Ordinal));
    }

    private static async Task<IEnumerable<Diagnostic>> AnalyzeAsync(string parameters) =>
        await AnalyzerHarness.AnalyzeAsync(GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + $$"""
            [RpcService("a")] public interface IFirst { Task A({{parameters}}, CancellationToken t); }
            [RpcService("b")] public interface ISecond { Task B({{parameters}}, CancellationToken t); }
            public record Mine(Moment First, Moment Last);
            public record Payer(ISource Source);
            public interface IShape;
            """)).AddReferences(Library));
}
