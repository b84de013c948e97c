using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Editing;
using Microsoft.CodeAnalysis.Simplification;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Applies the plans to the declarations of a contract's members.</summary>
internal static class ContractEditor
{
    public static async Task<Solution> ApplyAsync(Solution solution, List<MethodPlan> plans, CancellationToken token)
    {
        var members = plans.Where(p => p.IsInvalid || p.AddsToken || p.NewWireName is not null)
            .GroupBy(p => p.Method.DeclaringSyntaxReferences[0].GetSyntax(token).FirstAncestorOrSelf<MemberDeclarationSyntax>()!);
        foreach (var file in members.GroupBy(m => m.Key.SyntaxTree))
        {
            var editor = await DocumentEditor.CreateAsync(solution.GetDocument(file.Key), token).ConfigureAwait(false);
            foreach (var member in file)
            {
                var lineEnd = Declarations.LineEnd(member.Key);
                editor.InsertAfter(member.Key, member.Where(p => p.Method.Name != member.First().Method.Name).Select(accessor =>
                    Redeclare(member.Key, accessor).WithLeadingTrivia(lineEnd, SyntaxFactory.ElasticMarker).WithTrailingTrivia(lineEnd)));
                editor.ReplaceNode(member.Key, Redeclare(member.Key, member.First()));
            }

            var changed = await ImportAdder.AddImportsAsync(editor.GetChangedDocument(), Simplifier.AddImportsAnnotation, null, token)
                .ConfigureAwait(false);
            solution = changed.Project.Solution;
        }

        return solution;
    }

    private static MethodDeclarationSyntax Redeclare(MemberDeclarationSyntax old, MethodPlan plan)
    {
        var method = plan.Method.OriginalDefinition;
        var node = old as MethodDeclarationSyntax
            ?? Declarations.Declare(method).WithAttributeLists(old.AttributeLists).WithTriviaFrom(old);
        return Attributes.WithWireName(Declarations.Rewrite(node, method, plan), plan.NewWireName);
    }
}
