using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Simplification;
using static Microsoft.CodeAnalysis.CSharp.SyntaxFactory;
using static RpcNet.Generators.CodeFixes.MethodPlan;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Writes the planned signature into a declaration of the interface or of an implementation.</summary>
internal static class Declarations
{
    private static readonly SymbolDisplayFormat Full = SymbolDisplayFormat.FullyQualifiedFormat.AddMiscellaneousOptions(
        SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    public static MethodDeclarationSyntax Rewrite(MethodDeclarationSyntax node, IMethodSymbol method, MethodPlan plan)
    {
        var list = node.ParameterList.Parameters;
        var canBeOptional = node.ExplicitInterfaceSpecifier is null;
        list = SeparatedList(list.Select((p, i) => ByValue(p, method.Parameters[i], plan)), list.GetSeparators());
        var token = plan.MovesToken ? list[method.Parameters.First(IsToken).Ordinal].WithoutTrivia() : null;
        if (plan.AddsToken)
        {
            var name = FreeName("cancellationToken", node.DescendantTokens().Select(t => t.ValueText));
            token = Parameter(Identifier(name)).WithType(Type("global::System.Threading.CancellationToken "));
            node = node.WithLeadingTrivia(DocumentToken(node.GetLeadingTrivia(), name));
        }

        if (token is not null)
        {
            var none = EqualsValueClause(LiteralExpression(SyntaxKind.DefaultLiteralExpression));
            list = Append(list, canBeOptional ? token.WithDefault(token.Default ?? none) : token, LineEnd(node));
        }

        foreach (var removed in method.Parameters.Reverse().Where(p => p.RefKind == RefKind.Out || (plan.MovesToken && IsToken(p))))
        {
            list = list.RemoveAt(removed.Ordinal);
        }

        return node.WithParameterList(node.ParameterList.WithParameters(list))
            .WithIdentifier(plan.IsReplaced ? Identifier(plan.Name).WithTriviaFrom(node.Identifier) : node.Identifier)
            .WithReturnType(ReturnType(node.ReturnType.WithoutTrivia(), method, plan).WithTriviaFrom(node.ReturnType));
    }

    public static SyntaxTrivia LineEnd(SyntaxNode node) => node.ToFullString().Contains('\r') ? CarriageReturnLineFeed : LineFeed;

    /// <summary>Declares a method with the signature of a method or an accessor.</summary>
    public static MethodDeclarationSyntax Declare(IMethodSymbol method) => MethodDeclaration(Type(method.ReturnType), method.Name)
        .AddParameterListParameters([.. method.Parameters.Select(p =>
            Parameter(ParseToken(p.ToDisplayString(Full))).WithType(Type(p.Type)))])
        .WithSemicolonToken(Token(SyntaxKind.SemicolonToken));

    /// <summary>Implements the new method by calling the old member. It's explicit, because the class may already use the name.</summary>
    public static MethodDeclarationSyntax Forward(IMethodSymbol method, MethodPlan plan)
    {
        var contract = method.ContainingType.AllInterfaces.FirstOrDefault(i => i.GetMembers(plan.Method.Name).Any(m =>
            m.Locations[0] == plan.Method.Locations[0]));
        var node = contract is null
            ? Declare(method).AddModifiers(Token(SyntaxKind.PublicKeyword))
            : Declare(method).WithExplicitInterfaceSpecifier(ExplicitInterfaceSpecifier((NameSyntax)Type(contract)));
        var outputs = method.Parameters.Where(IsOutput).Select(p => p.ToDisplayString(Full)).ToList();
        node = Rewrite(node, method, plan);
        node = plan.BecomesTask || outputs.Count > 0 ? node.AddModifiers(Token(SyntaxKind.AsyncKeyword)) : node;
        var call = (outputs.Count > 0 && !plan.BecomesTask ? "await " : "") + Call(method, plan.Method);
        if (outputs.Count > 0 && Result(method) is null)
        {
            return node.WithBody(Block(Statement($"{call};"), Statement($"return {Tuple(outputs)};"))).WithSemicolonToken(default);
        }

        return node.WithExpressionBody(ArrowExpressionClause(ParseExpression(Tuple([call, .. outputs]))));

        static StatementSyntax Statement(string text) => ParseStatement(text).WithTrailingTrivia(ElasticMarker);
    }

    private static string Call(IMethodSymbol method, IMethodSymbol declared)
    {
        var arguments = method.Parameters.Select(p =>
            p.RefKind switch { RefKind.None => "", RefKind.Out => "out var ", RefKind.Ref => "ref ", _ => "in " }
            + p.ToDisplayString(Full));
        var name = (declared.AssociatedSymbol ?? declared).ToDisplayString(Full);
        return declared.AssociatedSymbol is IPropertySymbol property
            ? name + (property.IsIndexer ? $"[{string.Join(", ", arguments.Take(property.Parameters.Length))}]" : "")
                + (method.ReturnsVoid ? " = value" : "")
            : $"{name}({string.Join(", ", arguments)})";
    }

    private static TypeSyntax ReturnType(TypeSyntax old, IMethodSymbol method, MethodPlan plan)
    {
        const string Task = "global::System.Threading.Tasks.Task";
        var result = Result(method);
        var values = method.Parameters.Where(IsOutput).Select(p => (p.Type, Name: MethodNames.Capitalize(p.Name))).ToList();
        if (values.Count == 0)
        {
            return plan.BecomesTask ? Type(result is null ? Task : $"{Task}<{old}>") : plan.UnwrapsStream ? Type(result!) : old;
        }

        if (result is not null)
        {
            values.Insert(0, (result, FreeName("Result", values.Select(v => v.Name))));
        }

        var elements = values.Select(v => v.Type.ToDisplayString(Full) + (values.Count == 1 || v.Name == "Rest" ? "" : " " + v.Name));
        return Type($"{Task}<{Tuple([.. elements])}>");
    }

    private static ParameterSyntax ByValue(ParameterSyntax node, IParameterSymbol parameter, MethodPlan plan) => node.WithoutTrivia()
        .WithModifiers([.. node.Modifiers.Where(m => m.IsKind(SyntaxKind.ParamsKeyword) && !plan.MovesToken)])
        .WithType(SpanItem(parameter) is { } item ? Type($"{item.ToDisplayString(Full)}[] ") : node.Type)
        .WithTriviaFrom(node);

    /// <summary>Adds a parameter, on its own line if the last one starts a line.</summary>
    private static SeparatedSyntaxList<ParameterSyntax> Append(
        SeparatedSyntaxList<ParameterSyntax> list, ParameterSyntax added, SyntaxTrivia lineEnd)
    {
        if (list.LastOrDefault() is not { } last || last.GetLeadingTrivia().FullSpan.IsEmpty)
        {
            return list.Add(added);
        }

        var end = last.GetTrailingTrivia();
        var comma = Token(default, SyntaxKind.CommaToken, end.Any(SyntaxKind.EndOfLineTrivia) ? end : end.Add(lineEnd));
        var indented = added.WithLeadingTrivia(last.GetLeadingTrivia().Last());
        return SeparatedList([.. list.Replace(last, last.WithoutTrailingTrivia()), indented], [.. list.GetSeparators(), comma]);
    }

    /// <summary>The compiler warns if only some parameters are documented.</summary>
    private static SyntaxTriviaList DocumentToken(SyntaxTriviaList trivia, string name)
    {
        var text = trivia.ToFullString();
        var last = Regex.Match(text, @"(?m)^([ \t]*///).*</param> *(\r?\n)", RegexOptions.RightToLeft);
        var line = $"{last.Groups[1]} <param name=\"{name}\">Cancels the call.</param>{last.Groups[2]}";
        return last.Success ? ParseLeadingTrivia(text.Insert(last.Index + last.Length, line)) : trivia;
    }

    private static string FreeName(string name, IEnumerable<string> taken) =>
        Enumerable.Range(2, int.MaxValue - 2).Select(number => name + number).Prepend(name).Except(taken).First();

    private static string Tuple(List<string> values) => values.Count == 1 ? values[0] : $"({string.Join(", ", values)})";

    private static TypeSyntax Type(ITypeSymbol type) => Type(type.ToDisplayString(Full));

    private static TypeSyntax Type(string name) =>
        ParseTypeName(name).WithAdditionalAnnotations(Simplifier.Annotation, Simplifier.AddImportsAnnotation);
}
