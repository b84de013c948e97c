using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Generators.Messages;

/// <summary>What a constructor or setter does to a value that has passed it once before, at the sender.</summary>
internal enum Effect
{
    /// <summary>It stores, checks, copies or normalizes the value.</summary>
    Keeps,

    /// <summary>It stores something else, such as a multiple.</summary>
    Changes,

    Unknown,
}

/// <summary>Recognizes the usual forms of accessors and constructors. It uses syntax alone, so it also works across projects in an editor.</summary>
internal static class Bodies
{
    private static readonly string[] Harmless =
    [
        "Guard", "Check", "Ensure", "Valid", "Require", "Throw", "Null", "Normaliz", "Sanitiz", "Clamp", "Round", "Min", "Max", "Abs", "Trim",
        "Truncate", "Clone", "Copy", "SpecifyKind", "Intern", "AsReadOnly", "CreateRange", "nameof",
    ];

    private static readonly string[] Shifting = ["Reverse", "Append", "Prepend", "Concat", "Add", "Insert", "Skip", "Substring", "Remove"];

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

    public static bool Mentions(SyntaxNode? node, string name) => node?.DescendantTokens().Any(t => t.ValueText == name) == true;

    /// <summary>The name of the field that a getter returns.</summary>
    public static string? ReturnedName(IMethodSymbol getter) => Of(getter) switch
    {
        ArrowExpressionClauseSyntax arrow => Viewed(arrow.Expression),
        { } block when block.DescendantNodes().OfType<ReturnStatementSyntax>().Select(static r => Viewed(r.Expression)).Distinct().ToList() is { Count: 1 } names => names[0],
        _ => null,
    };

    public static Effect OfSetter(IMethodSymbol setter, string field) => Worst(Assigned(Of(setter), field, "field"), "value");

    public static Effect OfConstructor(IParameterSymbol parameter, ISymbol member, IFieldSymbol field)
    {
        var declaration = Syntax(parameter.ContainingSymbol);
        var values = declaration is ConstructorDeclarationSyntax
            ? Assigned(declaration, member.Name, field.Name).ToList()
            : [.. new[] { Initializer(member), Initializer(field) }.OfType<ExpressionSyntax>()];
        if (values.Count > 0)
        {
            return values.Any(v => Mentions(v, parameter.Name)) ? Worst(values, parameter.Name)
                : values.All(static v => v is IdentifierNameSyntax or BaseObjectCreationExpressionSyntax or CollectionExpressionSyntax) ? Effect.Keeps
                : Effect.Changes;
        }

        // The value is passed on to another constructor or a method, or the compiler stores it.
        var scope = declaration is TypeDeclarationSyntax type ? type.BaseList : declaration;
        var passed = scope?.DescendantNodes().OfType<ArgumentSyntax>().Select(static a => a.Expression).Where(e => Mentions(e, parameter.Name)).ToList() ?? [];
        return passed.Count > 0 ? passed.Min(e => Classify(e, parameter.Name))
            : declaration is null || Storage.NameOf(field) == parameter.Name && SymbolEqualityComparer.Default.Equals(field.ContainingType, parameter.ContainingType) ? Effect.Keeps
            : Effect.Changes;
    }

    /// <summary>Whether a file looks like a tool's output.</summary>
    public static bool IsGenerated(SyntaxTree tree) =>
        tree.FilePath.Replace('\\', '/').ToUpperInvariant() is var path
        && (path.Contains(".G.") || path.Contains(".GENERATED.") || path.Contains(".DESIGNER.") || path.Contains("/OBJ/")
            || tree.GetRoot().GetLeadingTrivia().ToString().Contains("<auto"));

    private static SyntaxNode? Syntax(ISymbol? symbol) => symbol?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax();

    private static IEnumerable<ExpressionSyntax> Assigned(SyntaxNode? body, params string[] names) =>
        body?.DescendantNodes().OfType<AssignmentExpressionSyntax>()
            .Where(a => a.Parent is not InitializerExpressionSyntax && names.Contains(Viewed(a.Left)))
            .Select(static a => a.Kind() is SyntaxKind.SimpleAssignmentExpression or SyntaxKind.CoalesceAssignmentExpression ? a.Right : a) ?? [];

    private static Effect Worst(IEnumerable<ExpressionSyntax> values, string name) => values.Select(v => Classify(v, name)).DefaultIfEmpty().Max();

    private static Effect Classify(ExpressionSyntax value, string name) => value switch
    {
        AssignmentExpressionSyntax => Effect.Changes,
        _ when !Mentions(value, name) => Effect.Keeps,
        ParenthesizedExpressionSyntax inner => Classify(inner.Expression, name),
        CastExpressionSyntax cast => Classify(cast.Expression, name),
        CheckedExpressionSyntax inner => Classify(inner.Expression, name),
        ConditionalExpressionSyntax choice => new[] { choice.WhenTrue, choice.WhenFalse }
            .Where(e => e is not ThrowExpressionSyntax && Mentions(e, name)).Select(e => Classify(e, name)).DefaultIfEmpty().Min(),
        BinaryExpressionSyntax binary => binary.OperatorToken.Text is "+" or "-" or "*" or "/" or "^" or "<<" or ">>" ? Effect.Changes : Effect.Keeps,
        PrefixUnaryExpressionSyntax or InterpolatedStringExpressionSyntax or CollectionExpressionSyntax { Elements.Count: > 1 } => Effect.Changes,
        InvocationExpressionSyntax call when Mentions(call.Expression, name) =>
            Shifting.Any(s => call.Expression.ToString().Contains("." + s)) ? Effect.Unknown : Effect.Keeps,
        InvocationExpressionSyntax call => Harmless.Any(call.Expression.ToString().Contains)
            ? Worst(call.ArgumentList.Arguments.Take(1).Select(static a => a.Expression), name)
            : Effect.Unknown,
        _ => Effect.Keeps,
    };

    private static string? Viewed(ExpressionSyntax? value) => value switch
    {
        IdentifierNameSyntax identifier => identifier.Identifier.ValueText,
        FieldExpressionSyntax => "field",
        MemberAccessExpressionSyntax { Expression: ThisExpressionSyntax } access => Viewed(access.Name),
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
