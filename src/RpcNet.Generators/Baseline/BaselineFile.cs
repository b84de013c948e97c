using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace RpcNet.Generators.Baseline;

/// <summary>What the package's build targets say about a project's baseline.</summary>
internal static class BaselineFile
{
    /// <summary>Marks the file. A property can't name it, because the compiler cuts values at '#' and ';'.</summary>
    public const string Marker = "build_metadata.AdditionalFiles.RpcNetContract";

    public const string MissingProperty = "build_property._RpcNetMissingContractFile";

    private const string DefaultName = "rpc.contract.json";

    public static AdditionalText? Find(AnalyzerOptions options) =>
        options.AdditionalFiles.FirstOrDefault(f => IsMarked(f, options.AnalyzerConfigOptionsProvider))
        ?? options.AdditionalFiles.FirstOrDefault(static f => Path.GetFileName(f.Path).Equals(DefaultName, StringComparison.OrdinalIgnoreCase));

    public static bool IsMarked(AdditionalText file, AnalyzerConfigOptionsProvider options) => Value(options.GetOptions(file), Marker) is not null;

    /// <summary>Whether the command line gave the file to every project of the build, and it's outside this project's folder.</summary>
    public static bool IsShared(AnalyzerOptions options, AdditionalText file) => Value(options.AnalyzerConfigOptionsProvider.GetOptions(file), Marker) == "shared";

    /// <summary>The path in RpcNetContractFile, if no file is there.</summary>
    public static string? FindMissing(AnalyzerOptions options) => Value(options.AnalyzerConfigOptionsProvider.GlobalOptions, MissingProperty);

    private static string? Value(AnalyzerConfigOptions options, string key) => options.TryGetValue(key, out var value) && value.Length > 0 ? value : null;
}
