using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Editing;
using Microsoft.CodeAnalysis.FindSymbols;
using Microsoft.CodeAnalysis.Simplification;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Finds the declarations, implementations and callers of a contract's methods, and applies the plans to them.</summary>
internal sealed class ContractEditor(Solution solution, CancellationToken token)
{
    private readonly Dictionary<SyntaxNode, Func<SyntaxNode, SyntaxNode>> _changes = [];
    private readonly List<(SyntaxNode After, SyntaxNode Member)> _additions = [];
    private readonly HashSet<(SyntaxNode Class, string Interface)> _reimplemented = [];

    /// <summary>Records a change. The function gets the node with its descendants already changed.</summary>
    public void Change<T>(SyntaxNode node, Func<T, SyntaxNode> change)
        where T : SyntaxNode => _changes[node] = current => change((T)current);

    public async Task<Solution> ApplyAsync(List<MethodPlan> plans)
    {
        foreach (var plan in plans.Where(p => p.IsInvalid || p.AddsToken || p.NewWireName is not null))
        {
            await CollectAsync(plan).ConfigureAwait(false);
        }

        var result = solution;
        var additions = _additions.ToLookup(a => a.After, a => a.Member);
        foreach (var nodes in _changes.Keys.Union(additions.Select(a => a.Key)).GroupBy(n => n.SyntaxTree))
        {
            if (solution.GetDocument(nodes.Key) is { } document and not SourceGeneratedDocument)
            {
                var editor = new SyntaxEditor(nodes.Key.GetRoot(token), solution.Services);
                foreach (var node in nodes.OrderBy(n => n.Span.Length))
                {
                    if (additions.Contains(node))
                    {
                        editor.InsertAfter(node, additions[node]);
                    }

                    editor.ReplaceNode(node, (current, _) => _changes.TryGetValue(node, out var change) ? change(current) : current);
                }

                var changed = result.GetDocument(document.Id)!.WithSyntaxRoot(editor.GetChangedRoot());
                changed = await ImportAdder.AddImportsAsync(changed, Simplifier.AddImportsAnnotation, null, token).ConfigureAwait(false);
                result = changed.Project.Solution;
            }
        }

        return result;
    }

    private async Task CollectAsync(MethodPlan plan)
    {
        var member = (plan.Method.AssociatedSymbol ?? plan.Method).OriginalDefinition;
        var related = (await SymbolFinder.FindReferencesAsync(member, solution, token).ConfigureAwait(false)).ToList();
        var uses = related.Where(r => !plan.IsReplaced || r.Definition.Locations.SequenceEqual(member.Locations));
        foreach (var use in plan.Method.Parameters.Any(MethodPlan.IsOutput) ? [] : uses.SelectMany(r => r.Locations))
        {
            var model = await use.Document.GetSemanticModelAsync(token).ConfigureAwait(false);
            var node = model!.SyntaxTree.GetRoot(token).FindToken(use.Location.SourceSpan.Start, findInsideTrivia: true).Parent;
            if (node is SimpleNameSyntax name && name.Identifier.ValueText == member.Name)
            {
                // With another parameter, the method would no longer fit the delegate.
                plan.AddsToken &= plan.BecomesTask
                    || model.GetOperation(Callers.Access(name), token)?.Kind != OperationKind.MethodReference;
                Callers.Update(name, model, plan, this);
            }
        }

        if (plan.IsReplaced)
        {
            var implementations = await SymbolFinder.FindImplementationsAsync(member, solution, null, token).ConfigureAwait(false);
            foreach (var implementation in implementations)
            {
                Forward(implementation, plan);
                var overrides = await SymbolFinder.FindOverridesAsync(implementation, solution, null, token).ConfigureAwait(false);
                overrides.OfType<IMethodSymbol>().ToList().ForEach(method => ForwardOverride(method, plan));
            }
        }
        else
        {
            // A token is optional, so it's no reason to change another interface that the same method implements.
            var methods = related.Select(r => r.Definition).OfType<IMethodSymbol>().ToList();
            plan.AddsToken &= methods.Where(m => m.ContainingType.TypeKind == TypeKind.Interface || !m.Locations[0].IsInSource)
                .All(m => m.ToString() == member.ToString());
            foreach (var method in methods.Where(m => Declaration(m) is MethodDeclarationSyntax))
            {
                Change<MethodDeclarationSyntax>(Declaration(method)!, n => Declarations.Rewrite(n, method, plan));
            }
        }

        Redeclare((MemberDeclarationSyntax)Declaration(member)!, plan.Method.OriginalDefinition, plan);
    }

    private void Redeclare(MemberDeclarationSyntax old, IMethodSymbol method, MethodPlan plan)
    {
        var node = old as MethodDeclarationSyntax
            ?? Declarations.Declare(method).WithAttributeLists(old.AttributeLists).WithTriviaFrom(old);
        if (method is { MethodKind: MethodKind.PropertySet, AssociatedSymbol: IPropertySymbol { IsWriteOnly: false } })
        {
            AddAfter(old, Declarations.Rewrite(node, method, plan));
            return;
        }

        Change<SyntaxNode>(old, current =>
            Attributes.WithWireName(Declarations.Rewrite(current as MethodDeclarationSyntax ?? node, method, plan), plan.NewWireName));
    }

    private void Forward(ISymbol member, MethodPlan plan)
    {
        var accessor = member is IPropertySymbol property ? (plan.Method.ReturnsVoid ? property.SetMethod : property.GetMethod) : member;
        if (accessor is IMethodSymbol method && Declaration(member) is MemberDeclarationSyntax old)
        {
            // The server reads attributes such as [Authorize] from the method that implements the contract.
            var attributes = (old as MethodDeclarationSyntax)?.AttributeLists ?? default;
            AddAfter(old, Declarations.Forward(method, plan).WithAttributeLists(attributes));
            if (old.ChildNodes().Any(n => n is ExplicitInterfaceSpecifierSyntax))
            {
                Change<SyntaxNode>(old, n => n.RemoveNodes(n.ChildNodes().OfType<ExplicitInterfaceSpecifierSyntax>(), default)!);
            }
        }
    }

    /// <summary>A server would miss the attributes of an override, so its class implements the new method again.</summary>
    private void ForwardOverride(IMethodSymbol method, MethodPlan plan)
    {
        if (Declaration(method) is not MethodDeclarationSyntax { AttributeLists.Count: > 0, Parent: TypeDeclarationSyntax type } old
            || Declarations.Forward(method, plan) is not { ExplicitInterfaceSpecifier.Name: var contract } forwarding)
        {
            return;
        }

        for (var link = method; link is not null; link = link.OverriddenMethod)
        {
            forwarding = forwarding.AddAttributeLists([.. (Declaration(link) as MethodDeclarationSyntax)?.AttributeLists ?? default]);
        }

        AddAfter(old, forwarding);
        var isListed = method.ContainingType.Interfaces.Any(i => i.OriginalDefinition.ToString() == plan.Method.ContainingType.OriginalDefinition.ToString());
        if (!isListed && _reimplemented.Add((type, contract.ToString())))
        {
            var earlier = _changes.TryGetValue(type, out var change) ? change : static node => node;
            Change<SyntaxNode>(type, node => ((TypeDeclarationSyntax)earlier(node)).AddBaseListTypes(SyntaxFactory.SimpleBaseType(contract)));
        }
    }

    private void AddAfter(SyntaxNode old, SyntaxNode member)
    {
        var lineEnd = Declarations.LineEnd(old);
        _additions.Add((old, member.WithLeadingTrivia(lineEnd, SyntaxFactory.ElasticMarker).WithTrailingTrivia(lineEnd)));
    }

    private SyntaxNode? Declaration(ISymbol symbol) => symbol.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(token);
}
