using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Generators.Baseline;

/// <summary>
/// The code as a Release build sees it. All configurations share one baseline, so a method under "#if DEBUG" would be added by each Debug
/// build, and missed by each Release build.
/// </summary>
internal static class ReleaseCode
{
    private const string Debug = "DEBUG", Release = "RELEASE";

    public static Compilation Of(Compilation compilation, CancellationToken cancellationToken)
    {
        foreach (var tree in compilation.SyntaxTrees)
        {
            if (tree.Options is CSharpParseOptions options && options.PreprocessorSymbolNames.Contains(Debug)
                && tree.GetCompilationUnitRoot(cancellationToken).GetFirstDirective(NamesConfiguration) is not null)
            {
                var release = options.WithPreprocessorSymbols(options.PreprocessorSymbolNames.Except([Debug]).Union([Release]));
                var text = tree.GetText(cancellationToken);
                compilation = compilation.ReplaceSyntaxTree(tree, CSharpSyntaxTree.ParseText(text, release, tree.FilePath, cancellationToken));
            }
        }

        return compilation;
    }

    private static bool NamesConfiguration(DirectiveTriviaSyntax directive) =>
        directive is ConditionalDirectiveTriviaSyntax && directive.DescendantTokens().Any(static t => t.ValueText is Debug or Release);
}
