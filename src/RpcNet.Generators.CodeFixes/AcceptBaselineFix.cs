using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.Text;

namespace RpcNet.Generators.CodeFixes;

/// <summary>RPCNET020, 021, 025: writes the current contracts to the project's rpc.contract.json.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class AcceptBaselineFix : CodeFixProvider
{
    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds => ["RPCNET020", "RPCNET021", "RPCNET025"];

    /// <summary>Not needed: a single fix accepts all changes.</summary>
    public override FixAllProvider? GetFixAllProvider() => null;

    /// <inheritdoc/>
    public override Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var project = context.Document.Project;
        var properties = context.Diagnostics[0].Properties;
        var path = properties.GetValueOrDefault("Path");
        var file = project.AdditionalDocuments.FirstOrDefault(d => (d.FilePath ?? d.Name) == path);
        if (file is not null)
        {
            context.RegisterCodeFix(
                CodeAction.Create(
                    "Accept the contract into " + Path.GetFileName(path),
                    _ => Task.FromResult(project.Solution.WithAdditionalDocumentText(file.Id, SourceText.From(properties["Text"]!))),
                    nameof(AcceptBaselineFix)),
                context.Diagnostics);
        }

        return Task.CompletedTask;
    }
}
