using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Baseline;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Analysis;

/// <summary>Compares contracts with rpc.contract.json and reports changes that break deployed callers.</summary>
internal sealed class BaselineCheck
{
    /// <summary>If this MSBuild property is true, the build writes the file instead of comparing it.</summary>
    public const string WriteProperty = "build_property.RpcNetWriteContract";

    private readonly string _path;
    private readonly SourceText? _text;
    private readonly bool _isShared;
    private readonly ContractBaseline? _baseline;
    private readonly string? _error;
    private ContractBaseline? _current;
    private ImmutableDictionary<string, string?>? _fix;

    private BaselineCheck(string path, SourceText? text, bool isShared)
    {
        (_path, _text, _isShared) = (path, text, isShared);
        try
        {
            _baseline = text is null ? null : BaselineReader.Read(text.ToString());
        }
        catch (FormatException e)
        {
            _error = e.Message;
        }
    }

    private string FileName => Path.GetFileName(_path);

    /// <summary>Returns null if the project has no baseline, or if this build writes it.</summary>
    public static BaselineCheck? Of(AnalyzerOptions options, CancellationToken cancellationToken) =>
        IsWriting(options.AnalyzerConfigOptionsProvider.GlobalOptions) ? null
        : BaselineFile.FindMissing(options) is { } missing ? new(missing, text: null, isShared: false)
        : BaselineFile.Find(options) is { } file ? new(file.Path, file.GetText(cancellationToken), BaselineFile.IsShared(options, file))
        : null;

    public static bool IsWriting(AnalyzerConfigOptions options) =>
        options.TryGetValue(WriteProperty, out var value) && value.Equals("true", StringComparison.OrdinalIgnoreCase);

    public void Check(ContractModel contract, SymbolAnalysisContext context)
    {
        if (_baseline is null)
        {
            return;
        }

        var place = Symbols.LocationOf(context.Symbol);
        if (_baseline.HasOnlyNames)
        {
            context.ReportDiagnostic(Diagnostic.Create(Rules.BaselineWithoutMessages, place, GetFix(context), contract.ServiceName, FileName));
        }

        var now = _baseline.HasOnlyNames ? BaselineBuilder.BuildNames(contract) : GetCurrent(context);
        foreach (var change in ServiceComparer.Compare(_baseline, now, contract.ServiceName))
        {
            var rule = change.Kind switch
            {
                ChangeKind.Safe => Rules.BaselineOutdated,
                ChangeKind.MethodRemoved => Rules.BaselineMethodRemoved,
                _ => Rules.BaselineChanged,
            };
            context.ReportDiagnostic(Diagnostic.Create(rule, place, GetFix(context), change.Subject, FileName, change.Text));
        }
    }

    /// <summary>Reports a missing or unreadable file, and its services that aren't <paramref name="present"/>.</summary>
    public void CheckFile(IReadOnlyCollection<string> present, Action<Diagnostic> report)
    {
        // A property reaches projects that it isn't meant for.
        if (present.Count == 0 && (_isShared || _text is null))
        {
            return;
        }

        if (_baseline is null)
        {
            report(_text is null
                ? Diagnostic.Create(Rules.BaselineMissing, Location.None, _path)
                : Diagnostic.Create(Rules.BaselineUnreadable, Place(""), _error, FileName));
            return;
        }

        foreach (var service in _baseline.Services.Keys.Except(present, StringComparer.Ordinal))
        {
            report(Diagnostic.Create(Rules.BaselineServiceRemoved, Place($"\"{service}\""), service, FileName));
        }
    }

    private ContractBaseline GetCurrent(SymbolAnalysisContext context) => LazyInitializer.EnsureInitialized(
        ref _current, () => GeneratedBaseline.ReadOrBuild(context.Compilation, context.CancellationToken))!;

    /// <summary>Tells the code fix what to write to which file.</summary>
    private ImmutableDictionary<string, string?> GetFix(SymbolAnalysisContext context) =>
        _fix ??= ImmutableDictionary<string, string?>.Empty.Add("Path", _path).Add("Text", BaselineJson.Write(GetCurrent(context)));

    private Location Place(string text)
    {
        var start = Math.Max(0, _text!.ToString().IndexOf(text, StringComparison.Ordinal));
        var span = new TextSpan(start, text.Length);
        return Location.Create(_path, span, _text.Lines.GetLinePositionSpan(span));
    }
}
