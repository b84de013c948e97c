using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Errors;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Baseline;

/// <summary>Describes the current contracts of a project.</summary>
internal sealed class BaselineBuilder
{
    private readonly ContractBaseline _baseline;
    private readonly Dictionary<ErrorModel, string> _errors = [];
    private readonly MessageModel _model;
    private readonly TypeDescriber _types;
    private readonly ILookup<string, ITypeSymbol> _declared;

    private BaselineBuilder(ContractBaseline baseline, MessageModel model, IEnumerable<Payload> payloads, ContractOptions options)
    {
        _baseline = baseline;
        _model = model;
        _types = new TypeDescriber(_baseline.Types, options);
        _declared = payloads.ToLookup(static p => p.Type.ToDisplayString(Symbols.Full), static p => p.Type);
    }

    public static ContractBaseline Build(Compilation compilation, CancellationToken cancellationToken)
    {
        var release = ReleaseCode.Of(compilation, cancellationToken);
        return ContractParser.ParseAll(release, cancellationToken).Any()
            ? Build(ContractMessages.Of(release, cancellationToken), cancellationToken)
            : new ContractBaseline();
    }

    /// <summary>Describes the contracts in the terms of a file of version 1.</summary>
    public static ContractBaseline BuildNames(Compilation compilation, CancellationToken cancellationToken)
    {
        var baseline = new ContractBaseline { HasOnlyNames = true };
        foreach (var contract in ContractParser.ParseAll(ReleaseCode.Of(compilation, cancellationToken), cancellationToken))
        {
            baseline.Services[contract.ServiceName] = new(
                contract.Methods.ToDictionary(static m => m.WireName, static m => Signature(m, static (name, _, _) => new(name))), StringComparer.Ordinal);
        }

        return baseline;
    }

    private static ContractBaseline Build(MessageModel model, CancellationToken cancellationToken)
    {
        var compilation = model.Types.Compilation;
        var baseline = new ContractBaseline();
        var payloads = ContractMessages.Payloads(compilation.Assembly, compilation, cancellationToken).ToList();
        var contracts = ContractParser.ParseAll(compilation, cancellationToken).OrderBy(static c => c.Interface, StringComparer.Ordinal).ToList();
        var builders = contracts.Select(static c => c.Options).Distinct()
            .ToDictionary(static options => options, options => new BaselineBuilder(baseline, model, payloads, options));
        foreach (var service in contracts.GroupBy(static c => c.ServiceName))
        {
            var methods = baseline.Services[service.Key] = new(StringComparer.Ordinal);
            var declared = service.SelectMany(static c => c.Methods, static (contract, method) => (contract.Options, Method: method));
            foreach (var (options, method) in declared.OrderBy(static m => m.Method.WireName, StringComparer.Ordinal))
            {
                methods[method.WireName] = builders[options].Describe(method, $"{service.Key}/{method.WireName}");
            }
        }

        foreach (var builder in builders.Values)
        {
            builder._types.Finish(cancellationToken);
        }

        return baseline;
    }

    private static BaselineMethod Signature(MethodModel method, Func<string, string, bool, BaselineValue> describe) => new(
        method.Kind.ToString(),
        [.. method.Arguments.Select((a, i) => describe(a.PayloadName, a.PayloadType, a.IsPayloadNonNullable) with
        {
            Name = a.Name,
            IsOptional = i >= method.RequiredArguments,
            Resumes = a.Resume != ResumeKind.None,
        })],
        method.Stream is { } input ? describe(input.PayloadName, input.PayloadType, input.IsPayloadNonNullable) : null,
        method.ResultName is { } result ? describe(result, method.ResultType!, method.IsResultNonNullable) : null,
        []);

    private BaselineMethod Describe(MethodModel method, string fullName) => Signature(method, Describe) with
    {
        Errors = [.. method.Errors.OrderBy(static e => e.WireName, StringComparer.Ordinal).Select(e => Describe(e, fullName))],
    };

    private BaselineValue Describe(string name, string declaration, bool isNonNullable)
    {
        var nulls = isNonNullable ? NullUse.Refused : NullUse.Sent;
        return _model.Find(name) is { } type
            ? _types.Describe(type, _declared[declaration].FirstOrDefault() ?? type.Symbol, nulls)
            : new(name) { Null = nulls };
    }

    private BaselineValue Describe(ErrorModel error, string method)
    {
        if (!_errors.TryGetValue(error, out var name))
        {
            // Methods can declare one exception with different statuses or members.
            name = "error " + error.WireName;
            _errors[error] = name = _baseline.Types.ContainsKey(name) ? $"{name} of {method}" : name;
            _baseline.Types[name] = new(WireKind.Error)
            {
                Format = error.Status,
                Members = [.. error.Members.OrderBy(static m => m.WireName, StringComparer.Ordinal)
                    .Select(m => Describe(m.PayloadName, m.PayloadType, isNonNullable: false) with { Name = m.WireName, IsOptional = true })],
            };
        }

        return new(name) { Name = error.WireName };
    }
}
