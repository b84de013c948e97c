using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.FlowAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace RpcNet.Generators.Code;

/// <summary>Reads a method from its C#, with the code that the compiler adds to accessors and constructors.</summary>
internal sealed class SourceCode(Compilation compilation, IMethodSymbol method)
{
    private readonly List<Instruction> _code = [];
    private int _labels;

    /// <summary>Returns null if the code can't be seen, or catches exceptions.</summary>
    public List<Instruction>? Read()
    {
        var syntax = SyntaxOf(method.PartialImplementationPart ?? method);
        if (method.MethodKind == MethodKind.Constructor)
        {
            return AddConstructor(syntax) ? [.. _code, Op.Return] : null;
        }

        if (syntax is ParameterSyntax or AccessorDeclarationSyntax { Body: null, ExpressionBody: null })
        {
            var field = Fields().FirstOrDefault(f => f.AssociatedSymbol?.Name == method.AssociatedSymbol?.Name);
            return field is null ? null
                : method.ReturnsVoid ? [.. Store(1, field), Op.Return]
                : [Op.Variable, Op.Read, new(Op.Field, 0, field), Op.Read, Op.Return];
        }

        var isEmpty = method is { IsPartialDefinition: true, PartialImplementationPart: null };
        return isEmpty || (!method.IsAsync && !method.IsIterator && Add(OperationOf(syntax))) ? [.. _code, Op.Return] : null;
    }

    private static SyntaxNode? SyntaxOf(ISymbol symbol) => symbol.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax();

    private static Instruction[] Store(int argument, IFieldSymbol field) =>
        [new(Op.Variable, argument), Op.Read, Op.Variable, Op.Read, new(Op.Field, 0, field), Op.Write];

    private IEnumerable<IFieldSymbol> Fields() => method.ContainingType.GetMembers().OfType<IFieldSymbol>().Where(static f => !f.IsStatic);

    private bool AddConstructor(SyntaxNode? syntax)
    {
        var callsSibling = (syntax as ConstructorDeclarationSyntax)?.Initializer.IsKind(SyntaxKind.ThisConstructorInitializer) == true;
        foreach (var field in callsSibling ? [] : Fields())
        {
            var declaration = SyntaxOf(field.AssociatedSymbol ?? field);
            var parameter = method.Parameters.FirstOrDefault(p =>
                field.Name == $"<{p.Name}>P" || (declaration is ParameterSyntax && p.Name == field.AssociatedSymbol?.Name));
            _code.AddRange(parameter is null ? [] : Store(parameter.Ordinal + 1, field));
            Add(OperationOf(
                (declaration as PropertyDeclarationSyntax)?.Initializer ?? (declaration as VariableDeclaratorSyntax)?.Initializer));
        }

        var body = OperationOf(syntax) as IConstructorBodyOperation;
        var inherited = method.ContainingType.BaseType?.InstanceConstructors.FirstOrDefault(static c => c.Parameters.IsEmpty);
        if (body?.Initializer is null && inherited is not null)
        {
            _code.AddRange([Op.Variable, Op.Read, new(Op.Call, 1, inherited), Op.Pop]);
        }

        return body is null || Add(body);
    }

    /// <summary>In an editor, the source of a referenced project belongs to another compilation.</summary>
    private IOperation? OperationOf(SyntaxNode? syntax) => syntax is null ? null
        : compilation.References.OfType<CompilationReference>().Select(static r => r.Compilation).Prepend(compilation)
            .FirstOrDefault(c => c.ContainsSyntaxTree(syntax.SyntaxTree))?.GetSemanticModel(syntax.SyntaxTree).GetOperation(syntax);

    private bool Add(IOperation? body)
    {
        if (body is not { Parent: null } || body.Descendants().Any(static o => o is ICatchClauseOperation)
            || ControlFlowGraph.Create(body.Syntax, body.SemanticModel!) is not { } graph)
        {
            return false;
        }

        var expressions = new SourceExpressions(_code, method, isInitializer: body is ISymbolInitializerOperation);
        foreach (var block in graph.Blocks)
        {
            _code.Add(new(Op.Label, _labels + block.Ordinal));
            foreach (var operation in block.Operations)
            {
                expressions.Push(operation);
                _code.Add(Op.Pop);
            }

            if (block.BranchValue is { } value)
            {
                expressions.Push(value);
            }

            if (block.ConditionalSuccessor?.Destination is { } other)
            {
                _code.Add(new(Op.Branch, _labels + other.Ordinal));
            }

            _code.Add(block.FallThroughSuccessor switch
            {
                null => Op.Zero,
                { Semantics: ControlFlowBranchSemantics.Return } => Op.Return,
                { Destination: { } next } => new Instruction(Op.Jump, _labels + next.Ordinal),
                _ => Op.Throw,
            });
        }

        _labels += graph.Blocks.Length;
        return true;
    }
}
