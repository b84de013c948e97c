using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the types with [RpcJson] in one assembly, and the contexts that it has for them.</summary>
internal sealed class JsonMarks
{
    private readonly HashSet<ISymbol> _marked = new(SymbolEqualityComparer.Default);
    private readonly List<INamedTypeSymbol> _contexts;

    private JsonMarks(IAssemblySymbol assembly)
    {
        var attributed = Symbols.Types(assembly).Where(static t => !t.GetAttributes().IsEmpty).ToList();
        _contexts = [.. attributed.Where(static t => Listed(t).Any())
            .OrderBy(static t => !Marks(t).Any()).ThenBy(static t => t.Name, StringComparer.Ordinal)];
        foreach (var owner in attributed.Prepend<ISymbol>(assembly))
        {
            _marked.UnionWith(Marks(owner).SelectMany(mark => mark.Argument(0) switch
            {
                INamedTypeSymbol { IsUnboundGenericType: true } open => [open.OriginalDefinition],
                ITypeSymbol type => [Symbols.WithoutNullable(type)],

                // A context also lists what its members of type object can hold, which must keep its format elsewhere.
                _ => Listed(owner).Where(static t => !IsBuiltIn(t)).Append(owner),
            }));
        }
    }

    /// <summary>Referenced assemblies come first, so that a project can't change the format that they have given a type.</summary>
    public static List<JsonMarks> Of(Compilation compilation) =>
    [
        .. compilation.SourceModule.ReferencedAssemblySymbols
            .Where(static a => Symbols.References(a, "RpcNet.Abstractions"))
            .Where(static a => a.Name is not ("RpcNet.Core" or "RpcNet.Cluster" or "RpcNet.Hosting"))
            .Append(compilation.Assembly).Select(static a => new JsonMarks(a)),
    ];

    public bool Contains(ITypeSymbol type) => _marked.Contains(type) || _marked.Contains(type.OriginalDefinition);

    public INamedTypeSymbol? ContextOf(ITypeSymbol type) => _contexts.Find(c => Listed(c).Contains(type, SymbolEqualityComparer.Default));

    private static bool IsBuiltIn(ITypeSymbol type) => FrameworkTypes.Contains(type)
        && (type.SpecialType != SpecialType.None || FrameworkTypes.IsScalar(type.ToDisplayString(Symbols.Readable))
            || (CollectionForm.Of(type) is { } form && IsBuiltIn(form.Element)));

    private static IEnumerable<AttributeData> Marks(ISymbol owner) => MessageAttributes.All(owner, "RpcNet", "RpcJson");

    private static IEnumerable<ITypeSymbol> Listed(ISymbol context) =>
        MessageAttributes.All(context, JsonTypes.Namespace, "JsonSerializable")
            .Select(static a => a.Argument(0)).OfType<ITypeSymbol>().Select(Symbols.WithoutNullable);
}
