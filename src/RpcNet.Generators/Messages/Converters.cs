using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the converters and marshalers that an application has for its types.</summary>
internal sealed class Converters(Compilation compilation)
{
    private readonly Lazy<ILookup<ISymbol?, AttributeData>> _extensions = new(() => Extensions(compilation));
    private readonly Lazy<ILookup<ISymbol?, INamedTypeSymbol>> _declared = new(() => Symbols.Types(compilation.Assembly)
        .Where(static t => t is { IsAbstract: false, IsGenericType: false })
        .ToLookup(static t => (ISymbol?)ConvertedBy(t), SymbolEqualityComparer.Default));

    /// <summary>The converter that [MessagePackConverter] names.</summary>
    public static INamedTypeSymbol? Named(ISymbol? symbol, ITypeSymbol type) =>
        Close(MessageAttributes.Find(symbol, MessageAttributes.Nerdbank, "MessagePackConverter").Argument(0), type);

    /// <summary>Gives an open generic type the type arguments of <paramref name="type"/>.</summary>
    public static INamedTypeSymbol? Close(object? named, ITypeSymbol type)
    {
        if (named is not INamedTypeSymbol { IsUnboundGenericType: true } open)
        {
            return named as INamedTypeSymbol;
        }

        var arguments = new Queue<ITypeSymbol>(Symbols.AllTypeArguments(type as INamedTypeSymbol));
        return Symbols.AllTypeArguments(open).Count() == arguments.Count ? Construct(open.OriginalDefinition) : open;

        INamedTypeSymbol Construct(INamedTypeSymbol definition)
        {
            var member = definition.ContainingType is { } outer ? Construct(outer).GetTypeMembers(definition.Name, definition.Arity)[0] : definition;
            return member.Arity == 0 ? member : member.Construct([.. member.TypeParameters.Select(_ => arguments.Dequeue())]);
        }
    }

    /// <summary>The project's only converter for a type, which is used if the type can't travel without one.</summary>
    public INamedTypeSymbol? Declared(ITypeSymbol type) => _declared.Value[type].ToList() is { Count: 1 } only ? only[0] : null;

    /// <summary>A property of PolyType's attributes for the type, such as Marshaler.</summary>
    public object? Setting(ITypeSymbol type, string name) =>
        type.GetAttributes().Where(static a => a.AttributeClass?.Name is "TypeShapeAttribute" or "GenerateShapeAttribute")
            .Concat(_extensions.Value[type]).Concat(_extensions.Value[type.OriginalDefinition])
            .Select(a => a.Named(name)).FirstOrDefault(static v => v is not null);

    private static ITypeSymbol? ConvertedBy(INamedTypeSymbol converter) =>
        Storage.Hierarchy(converter).FirstOrDefault(static t => Symbols.Is(t, MessageAttributes.Nerdbank, "MessagePackConverter", 1))?.TypeArguments[0];

    private static ILookup<ISymbol?, AttributeData> Extensions(Compilation compilation) =>
        compilation.SourceModule.ReferencedAssemblySymbols
            .Where(static a => Symbols.References(a, "PolyType"))
            .Where(static a => a.Name is not (MessageAttributes.Nerdbank or "RpcNet.Abstractions" or "RpcNet.Core" or "RpcNet.Cluster" or "RpcNet.Hosting"))
            .Prepend(compilation.Assembly)
            .SelectMany(static a => a.GetAttributes().Concat(Symbols.Types(a).SelectMany(static t => t.GetAttributes())))
            .Where(static a => a.AttributeClass?.Name is "TypeShapeExtensionAttribute" or "GenerateShapeForAttribute")
            .ToLookup(
                static a => (a.AttributeClass!.TypeArguments.FirstOrDefault() ?? a.Argument(0)) switch
                {
                    INamedTypeSymbol { IsUnboundGenericType: true } open => open.OriginalDefinition,
                    var target => target as ISymbol,
                },
                SymbolEqualityComparer.Default);
}
