using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Analysis;
using RpcNet.Generators.CodeFixes;

namespace RpcNet.Generators.Tests.CodeFixes;

[Tier(Tier.CI)]
public sealed class CodeFixTests
{
    private const string Usings = """
        using System.Collections.Generic;
        using System.Threading.Tasks;
        using PolyType;
        using RpcNet;


        """;

    [Fact]
    public async Task MisplacedRpcMethod_OnPossibleBaseOfContract_HasNoFix() => Assert.Empty(await ActionsAsync(
        new MisplacedRpcMethodFix(), "RPCNET012", Project("public interface IBase { [RpcMethod(Name = \"B\")] Task A(); }")));

    [Fact]
    public async Task MisplacedRpcMethod_Fixed_IsGone()
    {
        const string Before = "class C\n{\n    [RpcMethod(Idempotent = true)]\n    void A() { }\n}";
        Assert.Equal(
            Usings + "class C\n{\n    void A() { }\n}", await FixAsync(new MisplacedRpcMethodFix(), "RPCNET012", Before));
    }

    [Theory]
    [InlineData("RPCNET020")]
    [InlineData("RPCNET025")]
    public async Task Baseline_Accepted_IsTheContract(string id)
    {
        var project = Project(Contract("Task<int> A(int a);"), """{ "version": 1, "services": { "old": {}, "s": { "B": """
            + """{ "kind": "Unary", "arguments": [], "input": null, "result": null } } } }""");
        var solution = await ApplyAsync(await ActionsAsync(new AcceptBaselineFix(), id, project));
        var text = await solution.GetProject(project.Id)!.AdditionalDocuments.Single().GetTextAsync();
        Assert.Equal(
            """
            {
              "version": 2,
              "revision": 1,
              "services": {
                "s": {
                  "A": {
                    "kind": "Unary",
                    "arguments": [
                      { "name": "a", "type": "int" }
                    ],
                    "result": { "type": "int" }
                  }
                }
              },
              "types": {}
            }

            """,
            text.ToString(),
            ignoreLineEndingDifferences: true);
    }

    private static string Contract(string member) => $"[RpcService(\"s\")]\npublic interface IService\n{{\n    {member}\n}}";

    private static Project Project(string source, string? baseline = null)
    {
        var project = new AdhocWorkspace().AddProject("Contracts", LanguageNames.CSharp)
            .WithParseOptions(GeneratorHarness.ParseOptions)
            .WithCompilationOptions(new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary))
            .WithMetadataReferences(GeneratorHarness.References)
            .AddDocument("Contract.cs", SourceText.From(Usings + source)).Project;
        return baseline is null
            ? project
            : project.AddAdditionalDocument("rpc.contract.json", baseline, filePath: "/project/rpc.contract.json").Project;
    }

    private static async Task<string> FixAsync(CodeFixProvider provider, string id, string source)
    {
        var project = Project(source);
        var solution = await ApplyAsync(await ActionsAsync(provider, id, project));
        var text = await solution.GetProject(project.Id)!.Documents.Single().GetTextAsync();
        return text.ToString().ReplaceLineEndings("\n");
    }

    private static async Task<List<CodeAction>> ActionsAsync(CodeFixProvider provider, string id, Project project)
    {
        Assert.Contains(id, provider.FixableDiagnosticIds);
        var compilation = await project.GetCompilationAsync();
        var diagnostics = await compilation!.WithAnalyzers([new ContractAnalyzer()], project.AnalyzerOptions)
            .GetAnalyzerDiagnosticsAsync();
        var actions = new List<CodeAction>();
        await provider.RegisterCodeFixesAsync(new CodeFixContext(
            project.Documents.Single(),
            diagnostics.First(d => d.Id == id),
            (action, _) => actions.Add(action),
            CancellationToken.None));
        return actions;
    }

    private static async Task<Solution> ApplyAsync(List<CodeAction> actions)
    {
        var operations = await Assert.Single(actions).GetOperationsAsync(CancellationToken.None);
        return operations.OfType<ApplyChangesOperation>().Single().ChangedSolution;
    }
}
