using System.Security.Cryptography;
using System.Text;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Emit;

/// <summary>
/// Writes a constant that changes with the shape of a project's contracts. Hot Reload can't change a constant, so it
/// restarts the process. Otherwise new code would run with the codecs, validation rules and JSON forms of the old shape.
/// </summary>
internal sealed class RestartMarker
{
    public const string FileName = "RpcNet.ContractShape.g.cs";

    private static readonly SymbolDisplayFormat Declaration = Symbols.Full
        .WithMemberOptions(SymbolDisplayMemberOptions.IncludeType | SymbolDisplayMemberOptions.IncludeModifiers
            | SymbolDisplayMemberOptions.IncludeAccessibility | SymbolDisplayMemberOptions.IncludeConstantValue)
        .WithParameterOptions(SymbolDisplayParameterOptions.IncludeType | SymbolDisplayParameterOptions.IncludeName
            | SymbolDisplayParameterOptions.IncludeModifiers | SymbolDisplayParameterOptions.IncludeDefaultValue);

    private readonly StringBuilder _shape = new();
    private readonly HashSet<ISymbol> _seen = new(SymbolEqualityComparer.Default);
    private readonly Queue<INamedTypeSymbol> _open = new();

    /// <summary>Returns null if the project has neither contracts nor messages.</summary>
    /// <param name="codecs">The generated codecs. Unlike declarations, they can depend on a message's accessors.</param>
    public static string? Write(MessageModel model, string? codecs, CancellationToken cancellationToken)
    {
        var contracts = Symbols.Types(model.Types.Compilation.Assembly)
            .Where(static t => t.TypeKind == TypeKind.Interface && Symbols.Attribute(t, Symbols.RpcService) is not null);
        var messages = model.Types.All.SelectMany(static t => new[] { t.Symbol, t.JsonContext });
        var shape = new RestartMarker().Describe(messages.Concat(contracts), cancellationToken);
        if (shape.Length == 0 && codecs is null)
        {
            return null;
        }

        using var sha = SHA256.Create();
        var hash = Convert.ToBase64String(sha.ComputeHash(Encoding.UTF8.GetBytes(shape + codecs)));

        var code = Names.StartFile();
        code.Line("// An edit of a contract or a message changes this constant, so that Hot Reload asks for a restart.");
        code.Line(Names.GeneratedCode);
        code.Open("file static class RpcContractShape");
        code.Line($"internal const string Hash = \"{hash}\";");
        code.Close();
        return code.ToString();
    }

    /// <summary>A message's ordinary methods aren't part of its shape, unless an attribute gives them a meaning.</summary>
    private static bool IsPartOfShape(ISymbol member) => member switch
    {
        IFieldSymbol or IPropertySymbol => !member.IsStatic || member.ContainingType.TypeKind == TypeKind.Enum,
        IMethodSymbol { MethodKind: MethodKind.Ordinary } => member.IsAbstract || !member.GetAttributes().IsEmpty,
        IMethodSymbol => !member.IsStatic,
        _ => false,
    };

    /// <summary>Goes beyond the model, because validation and other serializers read types whose parts it doesn't know.</summary>
    private string Describe(IEnumerable<ITypeSymbol?> roots, CancellationToken cancellationToken)
    {
        Reach(roots);
        while (_open.Count > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var type = _open.Dequeue();
            Reach([type.BaseType, .. type.Interfaces]);
            Describe(type);
            foreach (var member in type.GetMembers().Where(IsPartOfShape))
            {
                Describe(member);
            }
        }

        return _shape.ToString();
    }

    private void Describe(ISymbol symbol)
    {
        _shape.Append(symbol.ToDisplayString(Declaration)).Append('\n');
        foreach (var attribute in symbol.GetAttributes())
        {
            _shape.Append(attribute).Append('\n');

            // Attributes name the cases of unions, and typed errors.
            var types = attribute.ConstructorArguments.Where(static a => a.Kind == TypedConstantKind.Type);
            Reach([attribute.AttributeClass, .. types.Select(static a => a.Value as ITypeSymbol)]);
        }

        if (symbol is IFieldSymbol or IPropertySymbol)
        {
            Reach([Storage.TypeOf(symbol)]);
        }
        else if (symbol is IMethodSymbol method)
        {
            foreach (var parameter in method.Parameters)
            {
                Describe(parameter);
            }
        }
    }

    private void Reach(IEnumerable<ITypeSymbol?> types)
    {
        foreach (var type in types)
        {
            if (type is IArrayTypeSymbol array)
            {
                Reach([array.ElementType]);
            }
            else if (type is INamedTypeSymbol named)
            {
                Reach(Symbols.AllTypeArguments(named));

                // Only source can be edited. During Hot Reload, that includes the source of referenced projects.
                if (Storage.HasSource(named.OriginalDefinition) && _seen.Add(named.OriginalDefinition))
                {
                    _open.Enqueue(named.OriginalDefinition);
                }
            }
        }
    }
}
