using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;

namespace RpcNet.Generators.Baseline;

/// <summary>
/// The current baseline in a generated source file, in a section that is never compiled. Generators can't write other files, so the
/// package's build targets take the JSON out of the section.
/// </summary>
internal static class GeneratedBaseline
{
    public const string FileName = "rpc.contract.g.cs";

    /// <summary>The build targets remove these lines.</summary>
    private const string Start = "#if RPCNET_CONTRACT_BASELINE\n", End = "#endif\n";

    public static string Write(Compilation compilation, CancellationToken cancellationToken) =>
        Start + BaselineJson.Write(Build(compilation, cancellationToken)) + End;

    /// <summary>Prefers what the generator saw. The compilation also has the code of other generators, which no written file would match.</summary>
    public static ContractBaseline ReadOrBuild(Compilation compilation, CancellationToken cancellationToken)
    {
        var text = compilation.SyntaxTrees.LastOrDefault(static t => t.FilePath.EndsWith(FileName, StringComparison.Ordinal))?.GetText(cancellationToken);
        try
        {
            return text is null ? Build(compilation, cancellationToken) : BaselineReader.Read(text.ToString().Replace(Start, "").Replace(End, ""));
        }
        catch (FormatException)
        {
            // Code that doesn't compile can have a name twice.
            return Build(compilation, cancellationToken);
        }
    }

    private static ContractBaseline Build(Compilation compilation, CancellationToken cancellationToken) =>
        BaselineBuilder.Build(ContractMessages.Of(compilation, cancellationToken), cancellationToken);
}
