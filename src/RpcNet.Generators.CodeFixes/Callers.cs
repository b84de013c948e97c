using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Simplification;
using static Microsoft.CodeAnalysis.CSharp.SyntaxFactory;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Updates a use of a changed member. A use that has no equivalent is left for the compiler to report.</summary>
internal static class Callers
{
    /// <summary>The expression <c>a.B</c> for the name <c>B</c>.</summary>
    public static SyntaxNode Access(SyntaxNode name) =>
        name.Parent is MemberBindingExpressionSyntax || (name.Parent as MemberAccessExpressionSyntax)?.Name == name ? name.Parent! : name;

    public static void Update(SimpleNameSyntax name, SemanticModel model, MethodPlan plan, ContractEditor editor)
    {
        var access = Access(name);
        var parent = access.Parent!;
        var use = model.GetOperation(access) as IPropertyReferenceOperation;
        var isWritten = use?.Parent is IIncrementOrDecrementOperation || (parent as AssignmentExpressionSyntax)?.Left == access;
        if (use is null && model.GetOperation(parent) is IInvocationOperation call)
        {
            editor.Change<InvocationExpressionSyntax>(parent, n => Wait(n.WithArgumentList(Arguments(n.ArgumentList, call, plan))));
        }
        else if (use is { Parent: not INameOfOperation } && !isWritten && !plan.Method.ReturnsVoid)
        {
            editor.Change<ExpressionSyntax>(access, n => Wait(InvocationExpression(n.WithoutTrivia()).WithTriviaFrom(n)));
        }
        else if (isWritten && plan.Method.ReturnsVoid && parent.IsKind(SyntaxKind.SimpleAssignmentExpression))
        {
            editor.Change<AssignmentExpressionSyntax>(parent, n => Wait(
                InvocationExpression(n.Left.WithoutTrivia(), ArgumentList([Argument(n.Right.WithoutTrivia())])).WithTriviaFrom(n)));
        }
        else if (use is { Parent: not INameOfOperation } || plan.Method.MethodKind == MethodKind.PropertySet)
        {
            return;
        }

        editor.Change<SimpleNameSyntax>(name, n => plan.IsReplaced ? IdentifierName(plan.Name).WithTriviaFrom(n) : n);

        ExpressionSyntax Wait(ExpressionSyntax task) => !plan.BecomesTask ? task
            : (CanAwait(name, model) ? Await(task.WithoutTrivia()) : Invoke(Invoke(task, "GetAwaiter"), "GetResult")).WithTriviaFrom(task);
    }

    private static bool CanAwait(SyntaxNode name, SemanticModel model) =>
        model.GetEnclosingSymbol(name.SpanStart) is IMethodSymbol { IsAsync: true }
        && !name.Ancestors().Any(a => a is LockStatementSyntax or CatchFilterClauseSyntax or UnsafeStatementSyntax
            || (a.Parent as ConditionalAccessExpressionSyntax)?.WhenNotNull == a);

    private static ExpressionSyntax Await(ExpressionSyntax task) =>
        ParenthesizedExpression(AwaitExpression(task)).WithAdditionalAnnotations(Simplifier.Annotation);

    private static InvocationExpressionSyntax Invoke(ExpressionSyntax target, string name) =>
        InvocationExpression(MemberAccessExpression(SyntaxKind.SimpleMemberAccessExpression, target.WithoutTrivia(), IdentifierName(name)));

    private static ArgumentListSyntax Arguments(ArgumentListSyntax node, IInvocationOperation call, MethodPlan plan)
    {
        var list = node.ReplaceNodes(node.Arguments, (_, a) => a.WithRefKindKeyword(default).WithTriviaFrom(a)).Arguments;
        if (plan.MovesToken && call.Arguments.Any(a => a.ArgumentKind is ArgumentKind.ParamArray or ArgumentKind.ParamCollection))
        {
            var count = call.Arguments.Length - 1;
            var items = CollectionExpression([.. list.Skip(count).Select(a => ExpressionElement(a.Expression))]);
            list = [.. list.Take(count), Argument(items)];
        }

        var token = plan.MovesToken ? call.TargetMethod.Parameters.First(MethodPlan.IsToken) : null;
        var argument = token is null ? null : list.ElementAtOrDefault(token.Ordinal);
        if (argument is not null && (argument.NameColon is null || argument.NameColon.Name.ToString() == token!.Name))
        {
            list = list.Remove(argument).Add(Argument(NameColon(token!.Name), default, argument.Expression.WithoutTrivia()));
        }

        return node.WithArguments(list);
    }
}
