using Microsoft.CodeAnalysis;
using RpcNet.Compatibility.Tests.Version01.Support;

namespace RpcNet.Compatibility.Tests.Version01;

/// <summary>A type that has moved is found from its old namespace, and that changes no program that compiles without it.</summary>
public sealed class MovedTypesTests
{
    private const string Use = "class A { WorkerState _state = WorkerState.Ready; }";
    private const string Own = "namespace Own { enum WorkerState { Ready } }";

    [Theory]
    [InlineData("RpcNet.Balancing.RpcEndpointState", $"using RpcNet.Cluster; {Use}")]
    [InlineData("RpcNet.Balancing.RpcEndpointState", Use, "global using RpcNet.Cluster;")]
    [InlineData("RpcNet.Balancing.RpcEndpointState", $"namespace N {{ using RpcNet.Cluster; {Use} }}", "class B { int WorkerState => 1; int F() => WorkerState; }")]
    [InlineData("Own.WorkerState", $"using RpcNet.Cluster; using Own; {Use}", Own)]
    [InlineData("Own.WorkerState", $"using RpcNet.Cluster; using WorkerState = Own.WorkerState; {Use}", Own)]
    [InlineData("RpcNet.Client.RpcRetryOptions", "using RpcNet.Filters; class A { RpcRetryOptions? _state; }")]
    [InlineData("RpcNet.Client.RpcRetryOptions", "using RpcNet.Filters; using RpcNet.Client; class A { RpcRetryOptions? _state; }")]
    [InlineData("RpcNet.Balancing.LoadBalancingStrategy", "using RpcNet.Cluster; using RpcNet.Balancing; class A { LoadBalancingStrategy _state; }")]
    [InlineData("RpcNet.Balancing.LoadBalancingStrategy", "using RpcNet.Cluster; class A { LoadBalancingStrategy _state; }", "using RpcNet.Balancing; class B { LoadBalancingStrategy _s; }")]
    public void Name_Means(string expected, params string[] files)
    {
        var compilation = Compile(files);
        Assert.Empty(compilation.GetDiagnostics().Where(static d => d.Severity == DiagnosticSeverity.Error));
        Assert.Equal(expected, compilation.GetSymbolsWithName("_state").OfType<IFieldSymbol>().Single().Type.ToDisplayString().TrimEnd('?'));
    }

    [Theory]
    [InlineData(Use)]
    [InlineData($"using RpcNet.Cluster; {Use}", $"using Own; class B {{ WorkerState _own; }} {Own}")]
    public void Name_NotImportedOrAlsoTheApplications_StaysMissing(params string[] files) =>
        Assert.Contains(Compile(files).GetDiagnostics(), static d => d.Id == "CS0246");

    private static Compilation Compile(string[] files) => Compiler.Create("Moved", files.Select(static (text, i) => ($"{i}.cs", text)));
}
