using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>Reads each method once, from its source or its assembly.</summary>
/// <param name="compilation">The project.</param>
/// <param name="isOfFramework">Whether a type belongs to .NET.</param>
/// <param name="isStripped">Whether a type comes from a reference assembly, whose methods only throw.</param>
internal sealed class MethodBodies(Compilation compilation, Func<ITypeSymbol, bool> isOfFramework, Func<ITypeSymbol, bool> isStripped)
{
    private readonly Dictionary<IMethodSymbol, List<Instruction>?> _bodies = new(SymbolEqualityComparer.Default);

    public bool IsKnown(IMethodSymbol method) => isOfFramework(method.ContainingType);

    /// <summary>Returns null if the code can't be seen or followed.</summary>
    public List<Instruction>? Of(IMethodSymbol method)
    {
        method = method.OriginalDefinition;
        if (!_bodies.TryGetValue(method, out var body) && !method.IsAbstract && !IsKnown(method) && !isStripped(method.ContainingType))
        {
            var hasSource = method.Locations.Any(static l => l.IsInSource);
            body = hasSource ? new SourceCode(compilation, method).Read() : CompiledCode.Read(compilation, method);
            _bodies[method] = body;
        }

        return body;
    }
}
