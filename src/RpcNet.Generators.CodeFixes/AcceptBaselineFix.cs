using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Baseline;

namespace RpcNet.Generators.CodeFixes;

/// <summary>RPCNET020, 021, 022, 025: writes the current contracts to the project's rpc.contract.json.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class AcceptBaselineFix : CodeFixProvider
{
    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds => ["RPCNET020", "RPCNET021", "RPCNET022", "RPCNET025"];

    /// <summary>Not needed: a single fix accepts all changes.</summary>
    public override FixAllProvider? GetFixAllProvider() => null;

    /// <inheritdoc/>
    public override Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var project = context.Document.Project;
        var path = BaselineFile.Find(project.AnalyzerOptions)?.Path;
        var file = project.AdditionalDocuments.FirstOrDefault(d => (d.FilePath ?? d.Name) == path);
        if (file is not null)
        {
            context.RegisterCodeFix(
                CodeAction.Create(
                    "Accept the contract into " + Path.GetFileName(path),
                    token => AcceptAsync(project, file.Id, token),
                    nameof(AcceptBaselineFix)),
                context.Diagnostics);
        }

        return Task.CompletedTask;
    }

    private static async Task<Solution> AcceptAsync(Project project, DocumentId file, CancellationToken cancellationToken)
    {
        var compilation = await project.GetCompilationAsync(cancellationToken).ConfigureAwait(false);
        var baseline = GeneratedBaseline.ReadOrBuild(compilation!, cancellationToken);
        return project.Solution.WithAdditionalDocumentText(file, SourceText.From(BaselineJson.Write(baseline)));
    }
}
