using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Finds types that another source generator writes or completes. The analyzer sees that code and our generator doesn't, so the generated
/// file says in comments what it has seen.
/// </summary>
internal sealed class GeneratedTypes(Compilation compilation)
{
    public const string FileName = "RpcNet.Messages.g.cs";

    private readonly Lazy<HashSet<string>?> _marks = new(() =>
        compilation.SyntaxTrees.FirstOrDefault(static t => t.FilePath.EndsWith(FileName, StringComparison.Ordinal)) is { } file
            ? [.. file.GetText().Lines.Select(static l => l.ToString().Trim()).Where(static l => l.StartsWith("//", StringComparison.Ordinal))]
            : null);

    public static string Mark(MessageType type) => $"// {type.Name}: {type.Kind}{string.Concat(type.Members.Select(static m => ", " + m.Symbol.Name))}";

    public bool IsMissed(MessageType type) =>
        type.Kind != MessageKind.Attributed
        && Storage.Hierarchy(type.Symbol).SelectMany(static t => t.DeclaringSyntaxReferences).Any(static r => Bodies.IsGenerated(r.SyntaxTree))
        && _marks.Value?.Contains(Mark(type)) == false;
}
