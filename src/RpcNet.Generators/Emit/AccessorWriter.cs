using Microsoft.CodeAnalysis;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the expressions that get, set and construct, with an UnsafeAccessor where C# doesn't allow the access.</summary>
internal sealed class AccessorWriter
{
    private const string Accessor = "global::System.Runtime.CompilerServices.UnsafeAccessor";

    /// <summary>The runtime needs the accessors of a generic type in a class with the same type parameters.</summary>
    private readonly Dictionary<INamedTypeSymbol, (string Name, List<string> Methods)> _classes = new(SymbolEqualityComparer.Default);

    public string Get(Slot slot) =>
        slot.IsDirect ? $"value.{Symbols.Escape(slot.Name)}"
        : slot.IsField ? Call(slot, "Field", slot.Name, $"ref {Name(slot.DeclaredType)}", "", "")
        : Call(slot, "Method", "get_" + slot.Name, Name(slot.DeclaredType), "", "");

    public string Set(Slot slot, string member) => slot.IsDirect || slot.IsField
        ? $"{Get(slot)} = {member}"
        : Call(slot, "Method", "set_" + slot.Name, "void", $", {Name(slot.DeclaredType)} member", ", " + member);

    /// <summary>Returns the name of a method that calls the constructor.</summary>
    public string Constructor(IMethodSymbol constructor)
    {
        var definition = constructor.OriginalDefinition;
        var parameters = definition.Parameters.Select(static p => $"{(p.RefKind == RefKind.None ? "" : "in ")}{Name(p.Type)} p{p.Ordinal}");
        return Declare(
            constructor.ContainingType, $"[{Accessor}({Accessor}Kind.Constructor)] public static extern {Name(definition.ContainingType)} #({string.Join(", ", parameters)});");
    }

    public void WriteClasses(CodeWriter code)
    {
        foreach (var pair in _classes)
        {
            var parameters = Symbols.AllTypeArguments(pair.Key).OfType<ITypeParameterSymbol>();
            code.Line();
            code.Open($"private static class {pair.Value.Name}{Arguments(pair.Key)}{string.Concat(parameters.Select(Constraints))}");
            for (var i = 0; i < pair.Value.Methods.Count; i++)
            {
                code.Line(pair.Value.Methods[i].Replace("#(", $"Access{i}("));
            }

            code.Close();
        }
    }

    private string Call(Slot slot, string kind, string name, string result, string parameters, string arguments)
    {
        var byReference = slot.Owner.IsValueType ? "ref " : "";
        var method = Declare(slot.Owner, $"[{Accessor}({Accessor}Kind.{kind}, Name = {Names.Literal(name)})] "
            + $"public static extern {result} #({byReference}{Name(slot.Owner.OriginalDefinition)} target{parameters});");
        return $"{method}({byReference}value{arguments})";
    }

    private string Declare(INamedTypeSymbol owner, string declaration)
    {
        if (!_classes.TryGetValue(owner.OriginalDefinition, out var accessors))
        {
            _classes[owner.OriginalDefinition] = accessors = ($"{owner.Name}Accessors{_classes.Count}", []);
        }

        if (!accessors.Methods.Contains(declaration))
        {
            accessors.Methods.Add(declaration);
        }

        return $"{accessors.Name}{Arguments(owner)}.Access{accessors.Methods.IndexOf(declaration)}";
    }

    private static string Name(ITypeSymbol type) => type.ToDisplayString(Symbols.Runtime);

    private static string Arguments(INamedTypeSymbol type) => Symbols.IsGeneric(type) ? $"<{string.Join(", ", Symbols.AllTypeArguments(type).Select(Name))}>" : "";

    private static string Constraints(ITypeParameterSymbol parameter)
    {
        string?[] all =
        [
            parameter.HasUnmanagedTypeConstraint ? "unmanaged" : parameter.HasValueTypeConstraint ? "struct" : parameter.HasReferenceTypeConstraint ? "class" : null,
            .. parameter.ConstraintTypes.Select(Name),
            parameter.HasConstructorConstraint ? "new()" : null,
            parameter.AllowsRefLikeType ? "allows ref struct" : null,
        ];
        return string.Join(", ", all.OfType<string>()) is { Length: > 0 } list ? $" where {Name(parameter)} : {list}" : "";
    }
}
