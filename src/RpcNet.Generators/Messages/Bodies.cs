using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Generators.Messages;

/// <summary>What a constructor or setter does with a value.</summary>
internal enum Effect
{
    Stores,

    /// <summary>It gives the member another value, or none.</summary>
    Ignores,

    /// <summary>It may check, copy, normalize or change the value.</summary>
    Unknown,
}

/// <summary>Recognizes the usual forms of accessors and constructors. It uses syntax alone, so it also works across projects in an editor.</summary>
internal static class Bodies
{
    /// <summary>The body of an accessor; null if the compiler writes it.</summary>
    public static SyntaxNode? Of(IMethodSymbol? accessor) => Syntax(accessor?.PartialImplementationPart ?? accessor) switch
    {
        AccessorDeclarationSyntax declaration => declaration.ExpressionBody ?? (SyntaxNode?)declaration.Body,
        ArrowExpressionClauseSyntax arrow => arrow,
        _ => null,
    };

    public static ExpressionSyntax? Initializer(ISymbol member) => Syntax(member) switch
    {
        PropertyDeclarationSyntax property => property.Initializer?.Value,
        VariableDeclaratorSyntax variable => variable.Initializer?.Value,
        _ => null,
    };

    /// <summary>Whether the member starts with an object that other instances may have too.</summary>
    public static bool StartsShared(ISymbol member) => Initializer(member) is IdentifierNameSyntax or MemberAccessExpressionSyntax;

    public static bool MayHaveComparer(MessageMember member) =>
        member.Fields.Prepend(member.Symbol).Select(Initializer).All(static i => i is not (CollectionExpressionSyntax or BaseObjectCreationExpressionSyntax { ArgumentList.Arguments.Count: 0 }));

    /// <summary>Whether the declaration of a member has a name or operator.</summary>
    public static bool Declares(ISymbol member, string token) => Syntax(member) is not TypeDeclarationSyntax and var node && Mentions(node, token);

    public static bool Mentions(SyntaxNode? node, string name) => node?.DescendantTokens().Any(t => t.ValueText == name) == true;

    /// <summary>The name of the field that a getter returns.</summary>
    public static string? ReturnedName(IMethodSymbol getter) => Of(getter) switch
    {
        ArrowExpressionClauseSyntax arrow => Viewed(arrow.Expression),
        { } block when block.DescendantNodes().OfType<ReturnStatementSyntax>().Select(static r => Viewed(r.Expression)).Distinct().ToList() is { Count: 1 } names => names[0],
        _ => null,
    };

    public static Effect OfSetter(IMethodSymbol setter, string field) => Stores(Assigned(Of(setter), field, "field"), "value") ? Effect.Stores : Effect.Unknown;

    public static Effect OfConstructor(IParameterSymbol parameter, ISymbol member, IFieldSymbol field)
    {
        var declaration = Syntax(parameter.ContainingSymbol);
        if (declaration is null || !SymbolEqualityComparer.Default.Equals(field.ContainingType, parameter.ContainingType))
        {
            return Effect.Unknown;
        }

        if (declaration is not ConstructorDeclarationSyntax)
        {
            var initial = Initializer(member) ?? Initializer(field);
            return Syntax(member) is ParameterSyntax || field.Name == $"<{parameter.Name}>P" || initial?.ToString() == parameter.Name ? Effect.Stores
                : Mentions(initial, parameter.Name) ? Effect.Unknown
                : Effect.Ignores;
        }

        var values = Assigned(declaration, member.Name, field.Name, parameter.Name);
        var uses = declaration.DescendantNodes().OfType<IdentifierNameSyntax>().Where(n => n.Identifier.ValueText == parameter.Name);
        return Stores(values, parameter.Name) ? Effect.Stores
            : !values.Any(v => Mentions(v, parameter.Name)) && uses.All(static n => n.Parent is AssignmentExpressionSyntax) ? Effect.Ignores
            : Effect.Unknown;
    }

    /// <summary>Whether a file looks like a tool's output.</summary>
    public static bool IsGenerated(SyntaxTree tree) =>
        tree.FilePath.Replace('\\', '/').ToUpperInvariant() is var path
        && (path.Contains(".G.") || path.Contains(".GENERATED.") || path.Contains(".DESIGNER.") || path.Contains("/OBJ/")
            || tree.GetRoot().GetLeadingTrivia().ToString().Contains("<auto"));

    private static SyntaxNode? Syntax(ISymbol? symbol) => symbol?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax();

    private static List<AssignmentExpressionSyntax> Assigned(SyntaxNode? body, params string[] names) =>
        [.. body?.DescendantNodes().OfType<AssignmentExpressionSyntax>().Where(a => a.Parent is not InitializerExpressionSyntax && names.Contains(Viewed(a.Left))) ?? []];

    private static bool Stores(List<AssignmentExpressionSyntax> assignments, string name) =>
        assignments.Count == 1 && assignments[0].IsKind(SyntaxKind.SimpleAssignmentExpression) && assignments[0].Right.ToString() == name;

    private static string? Viewed(ExpressionSyntax? value) => value switch
    {
        IdentifierNameSyntax identifier => identifier.Identifier.ValueText,
        FieldExpressionSyntax => "field",
        MemberAccessExpressionSyntax { Expression: ThisExpressionSyntax } access => Viewed(access.Name),
        ConditionalExpressionSyntax { WhenFalse: ThrowExpressionSyntax } guarded => Viewed(guarded.WhenTrue),
        ConditionalExpressionSyntax { WhenTrue: ThrowExpressionSyntax } guarded => Viewed(guarded.WhenFalse),
        ParenthesizedExpressionSyntax inner => Viewed(inner.Expression),
        PostfixUnaryExpressionSyntax { OperatorToken.Text: "!" } inner => Viewed(inner.Operand),
        BinaryExpressionSyntax { OperatorToken.Text: "??" } fallback => Viewed(fallback.Left),
        AssignmentExpressionSyntax { OperatorToken.Text: "??=" } lazy => Viewed(lazy.Left),
        InvocationExpressionSyntax { ArgumentList.Arguments.Count: 0, Expression: MemberAccessExpressionSyntax call }
            when call.Name.Identifier.Text is "AsReadOnly" or "AsEnumerable" or "ToList" or "ToArray" or "ToImmutableList" or "ToImmutableArray" => Viewed(call.Expression),
        BaseObjectCreationExpressionSyntax { ArgumentList.Arguments: { Count: 1 } arguments, Initializer: null } => Viewed(arguments[0].Expression),
        CollectionExpressionSyntax { Elements: { Count: 1 } elements } => Viewed((elements[0] as SpreadElementSyntax)?.Expression),
        _ => null,
    };
}
