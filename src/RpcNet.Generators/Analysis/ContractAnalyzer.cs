using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Errors;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Analysis;

/// <summary>Reports contracts that would fail at run time, or that break deployed callers.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class ContractAnalyzer : DiagnosticAnalyzer
{
    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
    [
        Rules.MissingCancellationToken,
        Rules.UnsupportedReturnType,
        Rules.UnsupportedParameter,
        Rules.Overload,
        Rules.GenericMethod,
        Rules.UnsupportedMember,
        Rules.DuplicateWireName,
        Rules.InvalidName,
        Rules.SeveralStreams,
        Rules.StreamSubclass,
        Rules.ImpossibleResume,
        Rules.ImpossibleAffinityKey,
        Rules.MissingShape,
        Rules.MissingWitness,
        Rules.MisplacedRpcMethod,
        Rules.GenericContract,
        Rules.InaccessibleContract,
        Rules.GeneratedNameClash,
        Rules.UnserializableType,
        Rules.InvalidTimeout,
        Rules.DuplicateService,
        Rules.InvalidError,
        Rules.LostErrorData,
        Rules.UndeclaredErrorSubclass,
        Rules.MisplacedAttribute,
        Rules.BaselineMethodRemoved,
        Rules.BaselineChanged,
        Rules.BaselineUnreadable,
        Rules.BaselineServiceRemoved,
        Rules.BaselineWithoutMessages,
        Rules.LostMember,
        Rules.HiddenMember,
        Rules.NeedsConverter,
        Rules.UnknownDerivedType,
        Rules.Unproven,
        Rules.MissingMessagePack,
        Rules.IgnoreMemberWithoutEffect,
        Rules.UntypedValue,
        Rules.JsonNeedsContext,
    ];

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();

        // A tool may write a contract, and its messages lose values like any others.
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.Analyze | GeneratedCodeAnalysisFlags.ReportDiagnostics);
        context.RegisterCompilationStartAction(static start =>
        {
            if (start.Compilation.GetTypeByMetadataName(Symbols.RpcService) is not null)
            {
                var analysis = new Analysis(start);
                start.RegisterSymbolAction(analysis.OnType, SymbolKind.NamedType);
                start.RegisterSemanticModelAction(analysis.OnFile);
                start.RegisterCompilationEndAction(analysis.OnEnd);
            }
        });
    }

    private sealed class Analysis(CompilationStartAnalysisContext start)
    {
        private readonly Lazy<List<Diagnostic>> _messages = new(() => CheckMessages(start.Compilation, start.Options));
        private readonly ForeignBaseCheck _foreignBases = new(start.Compilation);
        private readonly ErrorSubclasses _errorSubclasses = new(start.Compilation);
        private readonly BaselineCheck? _baseline = BaselineCheck.Of(start.Compilation, start.Options, start.CancellationToken);
        private readonly ConcurrentBag<(string Service, INamedTypeSymbol Contract)> _services = [];

        public void OnType(SymbolAnalysisContext context)
        {
            var type = (INamedTypeSymbol)context.Symbol;
            var service = type.TypeKind == TypeKind.Interface ? Symbols.Attribute(type, Symbols.RpcService) : null;
            MisplacedAttributes.Check(type, context.ReportDiagnostic);
            CheckRpcMethods(context, type, isContract: service is not null);
            CheckSubclass(context, type);
            if (service is null)
            {
                return;
            }

            var report = Findings.UnlessAccepted(context.Compilation, context.ReportDiagnostic);
            var model = ContractParser.Parse(type, service, context.Compilation, report, payloads: null, context.CancellationToken);
            if (service.ConstructorArguments.FirstOrDefault().Value is string name)
            {
                _services.Add((name, type));
            }

            if (model is not null)
            {
                _baseline?.Check(model.ServiceName, Symbols.LocationOf(type), context.ReportDiagnostic);
            }
        }

        public void OnFile(SemanticModelAnalysisContext context) =>
            _messages.Value.FindAll(d => d.Location.SourceTree == context.FilterTree)
                .ForEach(Findings.UnlessAccepted(context.SemanticModel.Compilation, context.ReportDiagnostic));

        public void OnEnd(CompilationAnalysisContext context)
        {
            foreach (var same in _services.GroupBy(s => s.Service, StringComparer.Ordinal))
            {
                var ordered = same.Select(s => s.Contract)
                    .OrderBy(c => c.ToDisplayString(), StringComparer.Ordinal)
                    .ToList();
                foreach (var contract in ordered.Skip(1))
                {
                    context.ReportDiagnostic(Diagnostic.Create(
                        Rules.DuplicateService, Symbols.LocationOf(contract), contract.Name, same.Key, ordered[0].Name));
                }
            }

            _baseline?.CheckFile([.. _services.Select(s => s.Service)], context.ReportDiagnostic);
        }

        private static List<Diagnostic> CheckMessages(Compilation compilation, AnalyzerOptions options)
        {
            var model = ContractMessages.UnlessRefused(compilation, CancellationToken.None);
            var ofJson = new List<Diagnostic>();
            foreach (var payload in ContractMessages.Payloads(compilation, CancellationToken.None))
            {
                JsonReflectionCheck.Check(options, model, payload, ofJson.Add);
            }

            var first = ofJson.GroupBy(static d => d.Properties["JsonType"]).Select(static same => same.First());
            return [.. ContractMessages.Check(compilation, model, CancellationToken.None), .. first];
        }

        private void CheckSubclass(SymbolAnalysisContext context, INamedTypeSymbol type)
        {
            if (type is { TypeKind: TypeKind.Class, IsAbstract: false })
            {
                var report = Findings.UnlessAccepted(context.Compilation, context.ReportDiagnostic);
                _foreignBases.Check(type, report);
                _errorSubclasses.CheckOwn(type, report);
            }
        }

        private static void CheckRpcMethods(SymbolAnalysisContext context, INamedTypeSymbol type, bool isContract)
        {
            foreach (var method in type.GetMembers().OfType<IMethodSymbol>())
            {
                if (Symbols.Attribute(method, Symbols.RpcMethod) is not { } attribute)
                {
                    continue;
                }

                // An interface without [RpcService] can be the base of a contract.
                var problem = type.TypeKind != TypeKind.Interface ? "it belongs on the contract interface, not on its implementation"
                    : !method.IsAbstract ? "a method with a body runs locally"
                    : !isContract && !IsBaseOfContract(type, context.Compilation) ? "its interface isn't a contract; add [RpcService] to it"
                    : null;
                if (problem is not null)
                {
                    var place = attribute.ApplicationSyntaxReference?.GetSyntax(context.CancellationToken).GetLocation();
                    context.ReportDiagnostic(Diagnostic.Create(
                        Rules.MisplacedRpcMethod, place ?? Symbols.LocationOf(method), method.Name, problem));
                }
            }
        }

        private static bool IsBaseOfContract(INamedTypeSymbol type, Compilation compilation) =>
            Symbols.Types(compilation.Assembly).Any(t =>
                t.TypeKind == TypeKind.Interface
                && t.AllInterfaces.Select(i => i.OriginalDefinition).Contains(type, SymbolEqualityComparer.Default)
                && Symbols.Attribute(t, Symbols.RpcService) is not null);
    }
}
