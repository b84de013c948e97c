using System.Collections.Immutable;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Analysis;
using RpcNet.Generators.Baseline;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Emit;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators;

/// <summary>
/// Generates a client, a base class and a contract class for every interface with [RpcService], and a codec for every
/// message type. Skips contracts with errors, which the analyzer reports.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class ContractGenerator : IIncrementalGenerator
{
    /// <summary>Names of the pipeline's steps, for tests.</summary>
    internal const string ContractsStep = "Contracts", ShapesStep = "Shapes";

    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        KeptTypes.Register(context);
        var contracts = context.SyntaxProvider
            .ForAttributeWithMetadataName(
                Symbols.RpcService,
                static (node, _) => node is InterfaceDeclarationSyntax,
                static (c, cancellationToken) => ContractParser.Parse(
                    (INamedTypeSymbol)c.TargetSymbol,
                    c.Attributes[0],
                    c.SemanticModel.Compilation,
                    report: null,
                    payloads: null,
                    cancellationToken))
            .Where(static contract => contract is not null)
            .Select(static (contract, _) => contract!)
            .WithTrackingName(ContractsStep);
        context.RegisterSourceOutput(contracts, static (output, contract) =>
            output.AddSource($"{contract.HintName}.g.cs", SourceText.From(ContractWriter.Write(contract), Encoding.UTF8)));

        // Any file can change a message, so the text is made for each compilation, and replaces the file only if it differs.
        var untyped = context.SyntaxProvider.CreateSyntaxProvider(static (node, _) => UntypedCalls.IsCandidate(node), static (_, _) => true).Collect();
        var codecs = contracts.Collect().Combine(untyped).Combine(context.CompilationProvider).Select(static (source, cancellationToken) =>
            source.Left is ({ IsEmpty: true }, { IsEmpty: true }) ? default : WriteMessages(source.Right, cancellationToken));
        context.RegisterSourceOutput(codecs, static (output, files) =>
        {
            if (files.Codecs is not null)
            {
                output.AddSource(GeneratedTypes.FileName, SourceText.From(files.Codecs, Encoding.UTF8));
            }

            if (files.Marker is not null)
            {
                output.AddSource(RestartMarker.FileName, SourceText.From(files.Marker, Encoding.UTF8));
            }
        });

        var settings = context.AnalyzerConfigOptionsProvider.Select(static (options, _) => BaselineSettings.Of(options));
        var files = context.AdditionalTextsProvider.Combine(settings)
            .Where(static file => file.Right.IsBaseline(file.Left)).Select(static (file, _) => file.Left).Collect();
        var baseline = settings.Combine(files).Combine(context.CompilationProvider).Select(static (source, cancellationToken) =>
        {
            var ((settings, files), compilation) = source;
            return settings.FileName is null ? null : BaselineUpdate.Generate(compilation, settings, files.FirstOrDefault(), cancellationToken);
        });
        context.RegisterSourceOutput(baseline, static (output, text) =>
        {
            if (text is not null)
            {
                output.AddSource(GeneratedBaseline.FileName, SourceText.From(text, Encoding.UTF8));
            }
        });

        // An assembly has one provider for all its shapes, and any type with a shape refers to it.
        var own = First(Annotated(context, Symbols.GenerateShape, ShapeSource.OfShape));
        var witness = First(Annotated(context, Symbols.GenerateShapeFor, ShapeSource.OfWitness));
        var genericWitness = First(Annotated(context, Symbols.GenerateShapeForOfT, ShapeSource.OfWitness));
        var foreign = contracts.SelectMany(static (contract, _) => contract.ForeignShapes).Collect();
        var referenced = context.CompilationProvider.Select(static (compilation, _) =>
            (Symbols.HasMessagePackCSharp(compilation), ShapeSource.AreReferenced(compilation)));
        var shapes = own.Combine(witness).Combine(genericWitness).Combine(foreign).Combine(referenced)
            .Select(static (all, _) =>
            {
                var ((((own, witness), genericWitness), foreign), (hasMessagePack, hasShapes)) = all;
                var assembly = new[] { own, witness, genericWitness }.FirstOrDefault(static provider => provider?.Length > 0);
                hasShapes |= assembly is null && (own ?? witness ?? genericWitness) is not null;
                var others = foreign.Distinct().OrderBy(f => f, StringComparer.Ordinal);
                return new EquatableArray<string>(
                    (assembly is null ? others : others.Prepend(assembly)).Select(ShapeWriter.Register)
                        .Concat(hasMessagePack ? [ShapeWriter.RegisterMessagePack] : [])
                        .Concat(hasShapes ? [ShapeWriter.KeepShapes] : []));
            })
            .WithTrackingName(ShapesStep);
        context.RegisterSourceOutput(shapes, static (output, registrations) =>
        {
            if (registrations.Count > 0)
            {
                output.AddSource("RpcNet.Shapes.g.cs", SourceText.From(ShapeWriter.Write(registrations), Encoding.UTF8));
            }
        });
    }

    private static (string? Codecs, string? Marker) WriteMessages(Compilation compilation, CancellationToken cancellationToken)
    {
        var model = ContractMessages.UnlessRefused(compilation, cancellationToken);
        var codecs = CodecWriter.Write(model, cancellationToken);
        return (codecs, RestartMarker.Write(model, codecs, cancellationToken));
    }

    private static IncrementalValuesProvider<string?> Annotated(
        IncrementalGeneratorInitializationContext context,
        string attribute,
        Func<INamedTypeSymbol, string?> provider) =>
        context.SyntaxProvider.ForAttributeWithMetadataName(
            attribute,
            static (node, _) => node is TypeDeclarationSyntax,
            (c, _) => provider((INamedTypeSymbol)c.TargetSymbol));

    private static IncrementalValueProvider<string?> First(IncrementalValuesProvider<string?> all) =>
        all.Collect().Select(static (ImmutableArray<string?> found, CancellationToken _) =>
            found.Where(f => f is not null).OrderBy(f => f is "").ThenBy(f => f, StringComparer.Ordinal).FirstOrDefault());
}
