using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Baseline;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Analysis;

/// <summary>
/// Decides whether a build writes rpc.contract.json. The generator does it, because analyzers can be turned off, and a breaking change
/// must never reach the file by itself.
/// </summary>
internal static class BaselineUpdate
{
    /// <summary>The verdicts that the build targets know. They also know a diagnostic, such as "error RPCNET021: ...".</summary>
    public const string Write = "write", Keep = "keep";

    /// <summary>Returns the text of the generated file.</summary>
    /// <param name="file">Null if it doesn't exist.</param>
    public static string Generate(Compilation compilation, BaselineSettings settings, AdditionalText? file, CancellationToken cancellationToken)
    {
        var current = BaselineBuilder.Build(compilation, cancellationToken);
        return GeneratedBaseline.Write(current, Decide(compilation, current, settings, file, cancellationToken));
    }

    private static string Decide(
        Compilation compilation, ContractBaseline current, BaselineSettings settings, AdditionalText? file, CancellationToken cancellationToken)
    {
        if (current.Services.Count == 0 && (file is null || settings.IsShared))
        {
            return Keep;
        }

        if (file is null || settings.IsAccepting)
        {
            return Write;
        }

        var check = new BaselineCheck(settings, file, compilation, () => current, cancellationToken);
        var problems = FindProblems(check, compilation, current);
        if (problems.Count == 0)
        {
            return check.HasChanged ? Write : Keep;
        }

        // A suppressed change isn't accepted, so the file stays as it is.
        var first = CompilationWithAnalyzers.GetEffectiveDiagnostics(problems, compilation)
            .FirstOrDefault(static d => d is { IsSuppressed: false, Severity: >= DiagnosticSeverity.Warning });
        return first is null
            ? Keep
            : $"{first.Severity.ToString().ToLowerInvariant()} {first.Id}: {first.GetMessage(CultureInfo.InvariantCulture)}";
    }

    private static List<Diagnostic> FindProblems(BaselineCheck check, Compilation compilation, ContractBaseline current)
    {
        var found = new List<Diagnostic>();
        var seen = new List<string>();
        foreach (var type in Symbols.Types(compilation.Assembly).Where(static t => t.TypeKind == TypeKind.Interface))
        {
            if (Symbols.Attribute(type, Symbols.RpcService)?.ConstructorArguments.FirstOrDefault().Value is string service
                && current.Services.ContainsKey(service))
            {
                seen.Add(service);
                check.Check(service, Symbols.LocationOf(type), found.Add);
            }
        }

        check.CheckFile(seen, found.Add);
        return found.FindAll(static d => d.Id != Rules.BaselineWithoutMessages.Id);
    }
}
