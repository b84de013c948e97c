using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Baseline;
using RpcNet.Generators.Diagnostics;

namespace RpcNet.Generators.Analysis;

/// <summary>Compares contracts with rpc.contract.json and reports changes that break deployed callers.</summary>
internal sealed class BaselineCheck
{
    private readonly BaselineSettings _settings;
    private readonly string _path;
    private readonly SourceText _text;
    private readonly ContractBaseline? _baseline;
    private readonly string? _error;
    private readonly Lazy<ContractBaseline> _current;

    /// <summary>The current contracts in the terms of the file's version.</summary>
    private readonly Lazy<ContractBaseline> _comparable;
    private ImmutableDictionary<string, string?>? _fix;

    public BaselineCheck(
        BaselineSettings settings, AdditionalText file, Compilation compilation, Func<ContractBaseline> current, CancellationToken cancellationToken)
    {
        _settings = settings;
        _path = file.Path;
        _text = file.GetText(cancellationToken) ?? SourceText.From("");
        _current = new(current, LazyThreadSafetyMode.PublicationOnly);
        try
        {
            _baseline = BaselineReader.Read(_text.ToString());
        }
        catch (FormatException e)
        {
            _error = e.Message;
        }

        _comparable = _baseline is { HasOnlyNames: true }
            ? new(() => BaselineBuilder.BuildNames(compilation, cancellationToken), LazyThreadSafetyMode.PublicationOnly)
            : _current;
    }

    /// <summary>Whether the contracts differ from the file, whatever its version, layout and line ends.</summary>
    public bool HasChanged => _baseline is null || (_baseline.HasOnlyNames
        ? _comparable.Value.Services.Keys.Any(service => ServiceComparer.Compare(_baseline, _comparable.Value, service).Count > 0)
        : BaselineJson.Write(_baseline) != BaselineJson.Write(_current.Value));

    private string FileName => Path.GetFileName(_path);

    /// <summary>Returns null if the project has no baseline yet, or if this build accepts all changes.</summary>
    public static BaselineCheck? Of(Compilation compilation, AnalyzerOptions options, CancellationToken cancellationToken)
    {
        var settings = BaselineSettings.Of(options.AnalyzerConfigOptionsProvider);
        return !settings.IsAccepting && options.AdditionalFiles.FirstOrDefault(settings.IsBaseline) is { } file
            ? new(settings, file, compilation, () => GeneratedBaseline.ReadOrBuild(compilation, cancellationToken), cancellationToken)
            : null;
    }

    public void Check(string service, Location place, Action<Diagnostic> report)
    {
        if (_baseline is null)
        {
            return;
        }

        if (_baseline.HasOnlyNames)
        {
            report(Diagnostic.Create(Rules.BaselineWithoutMessages, place, GetFix(), service, FileName));
        }

        foreach (var change in ServiceComparer.Compare(_baseline, _comparable.Value, service).Where(static c => c.Kind != ChangeKind.Safe))
        {
            var rule = change.Kind == ChangeKind.MethodRemoved ? Rules.BaselineMethodRemoved : Rules.BaselineChanged;
            report(CreateBreak(rule, place, change.Subject, change.Text));
        }
    }

    /// <summary>Reports an unreadable file, and checks its services that the caller hasn't <paramref name="seen"/>.</summary>
    public void CheckFile(IReadOnlyCollection<string> seen, Action<Diagnostic> report)
    {
        // A property reaches projects that it isn't meant for.
        if (seen.Count == 0 && _settings.IsShared)
        {
            return;
        }

        if (_baseline is null)
        {
            report(Diagnostic.Create(Rules.BaselineUnreadable, Place(""), _error, FileName));
            return;
        }

        foreach (var service in _baseline.Services.Keys.Except(seen, StringComparer.Ordinal))
        {
            var place = Place($"\"{service}\"");
            if (_current.Value.Services.ContainsKey(service))
            {
                Check(service, place, report);
            }
            else
            {
                report(CreateBreak(Rules.BaselineServiceRemoved, place, service, ""));
            }
        }
    }

    private Diagnostic CreateBreak(DiagnosticDescriptor rule, Location place, string subject, string text)
    {
        var severity = _settings.OnlyWarns ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error;
        return Diagnostic.Create(rule, place, severity, additionalLocations: null, GetFix(), subject, FileName, text);
    }

    /// <summary>Tells the code fix what to write to which file.</summary>
    private ImmutableDictionary<string, string?> GetFix() =>
        _fix ??= ImmutableDictionary<string, string?>.Empty.Add("Path", _path).Add("Text", BaselineJson.Write(_current.Value));

    private Location Place(string text)
    {
        var start = Math.Max(0, _text.ToString().IndexOf(text, StringComparison.Ordinal));
        var span = new TextSpan(start, text.Length);
        return Location.Create(_path, span, _text.Lines.GetLinePositionSpan(span));
    }
}
