using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace RpcNet.Generators.Baseline;

/// <summary>What the package's build targets say about a project's baseline.</summary>
/// <param name="FileName">Null if the targets keep no baseline. The project can still list rpc.contract.json itself.</param>
/// <param name="IsShared">Whether the command line gave the file to every project, and it's outside this project's folder.</param>
/// <param name="IsAccepting">Whether this build writes the file instead of comparing it.</param>
/// <param name="OnlyWarns">Whether a breaking change is a warning.</param>
internal sealed record BaselineSettings(string? FileName, bool IsShared, bool IsAccepting, bool OnlyWarns)
{
    public const string NameProperty = "build_property._RpcNetContractName";
    public const string SharedProperty = "build_property._RpcNetContractIsShared";
    public const string WriteProperty = "build_property.RpcNetWriteContract";
    public const string WarnProperty = "build_property._RpcNetContractOnlyWarns";

    public static BaselineSettings Of(AnalyzerConfigOptionsProvider provider)
    {
        return new(Find(NameProperty), IsSet(SharedProperty), IsSet(WriteProperty), IsSet(WarnProperty));

        string? Find(string key) => provider.GlobalOptions.TryGetValue(key, out var value) && value.Length > 0 ? value : null;

        bool IsSet(string key) => string.Equals(Find(key), "true", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The compiler cuts a property at '#' and ';', so the targets replace them.</summary>
    public bool IsBaseline(AdditionalText file) => Path.GetFileName(file.Path).Replace('#', '_').Replace(';', '_')
        .Equals(FileName ?? "rpc.contract.json", StringComparison.OrdinalIgnoreCase);
}
