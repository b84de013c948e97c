using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Gives each type one <see cref="MessageType"/>, and knows what generated code can refer to.</summary>
internal sealed class TypeTable(Compilation compilation)
{
    private readonly Dictionary<ISymbol, MessageType> _bySymbol = new(SymbolEqualityComparer.Default);
    private readonly Dictionary<string, MessageType> _byName = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<IAssemblySymbol, GeneratedShapes> _shapes = new(SymbolEqualityComparer.Default);

    public Compilation Compilation => compilation;

    public MethodBodies Bodies { get; } = new(compilation, FrameworkTypes.Contains, Storage.IsStripped);

    /// <summary>The types in the order in which they were found.</summary>
    public List<MessageType> All { get; } = [];

    /// <summary>The type of one member that names its own converter.</summary>
    public static MessageType Converted(ITypeSymbol type, INamedTypeSymbol converter) =>
        new(type, type.ToDisplayString(Symbols.Readable)) { Kind = MessageKind.Converted, Converter = converter };

    public MessageType? Find(string name) => _byName.TryGetValue(name, out var type) ? type : null;

    /// <summary>Returns the entry for a type. A new one is parsed later.</summary>
    public MessageType Get(ITypeSymbol symbol)
    {
        if (!_bySymbol.TryGetValue(symbol, out var type))
        {
            var name = symbol.ToDisplayString(Symbols.Readable);
            if (!_byName.TryGetValue(name, out type))
            {
                All.Add(_byName[name] = type = new MessageType(symbol.TypeKind == TypeKind.Dynamic ? compilation.ObjectType : symbol, name));
            }

            _bySymbol[symbol] = type;
        }

        return type;
    }

    /// <summary>Whether PolyType generates a shape for the type, here or in the type's own assembly.</summary>
    public bool HasShape(ITypeSymbol type) =>
        new[] { compilation.Assembly, type.ContainingAssembly }.Any(a => a is not null && _shapes.GetOrAdd(a, GeneratedShapes.Of).Contains(type));

    /// <summary>Whether the user can't add attributes to the type. The output of a project is in its bin or obj folder.</summary>
    public bool IsOfPackage(ITypeSymbol type) =>
        compilation.GetMetadataReference(type.ContainingAssembly) is PortableExecutableReference { FilePath: { } path }
        && !path.Split('/', '\\').Any(static folder => folder is "bin" or "obj");

    public bool CanUse(ISymbol symbol) =>
        compilation.IsSymbolAccessibleWithin(symbol, compilation.Assembly) && MessageAttributes.Find(symbol, "System", "Obsolete").Argument(1) is not true;

    /// <summary>Whether generated code can use the type as a type argument.</summary>
    public bool CanName(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => CanName(array.ElementType),
        INamedTypeSymbol named => named is { TypeKind: not TypeKind.Error, IsRefLikeType: false, IsFileLocal: false, IsUnboundGenericType: false, IsStatic: false }
            && compilation.IsSymbolAccessibleWithin(named, compilation.Assembly) && Symbols.AllTypeArguments(named).All(CanName),
        _ => type.TypeKind == TypeKind.Dynamic,
    };

    public bool CanCreate(INamedTypeSymbol type) => CanName(type) && type.InstanceConstructors.Any(c => c.Parameters.Length == 0 && CanUse(c));
}
