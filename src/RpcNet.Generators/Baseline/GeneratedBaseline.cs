using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Baseline;

/// <summary>
/// The current baseline in a generated source file, in a section that is never compiled. Generators can't write other files, so the
/// package's build targets take the JSON out of the section.
/// </summary>
internal static class GeneratedBaseline
{
    public const string FileName = "rpc.contract.g.cs";

    /// <summary>The build targets look for these lines.</summary>
    private const string Start = "#if RPCNET_CONTRACT_BASELINE\n", End = "#endif\n";

    /// <param name="verdict">One line that tells the build targets what to do.</param>
    public static string Write(ContractBaseline current, string verdict) =>
        $"// {verdict.Replace('\n', ' ').Replace('\r', ' ')}\n{Start}{BaselineJson.Write(current)}{End}";

    /// <summary>Prefers what the generator saw. The compilation also has the code of other generators, which no written file would match.</summary>
    public static ContractBaseline ReadOrBuild(Compilation compilation, CancellationToken cancellationToken)
    {
        var tree = compilation.SyntaxTrees.LastOrDefault(static t => t.FilePath.EndsWith(FileName, StringComparison.Ordinal));
        var text = tree?.GetText(cancellationToken).ToString() ?? "";
        var start = text.IndexOf(Start, StringComparison.Ordinal);
        try
        {
            return start < 0
                ? BaselineBuilder.Build(compilation, cancellationToken)
                : BaselineReader.Read(text.Substring(start + Start.Length).Replace(End, ""));
        }
        catch (FormatException)
        {
            // Code that doesn't compile can have a name twice.
            return BaselineBuilder.Build(compilation, cancellationToken);
        }
    }
}
