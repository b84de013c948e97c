using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Tests.Libraries;

/// <summary>An exception while code is followed would stop the generator, whatever the code is.</summary>
public sealed class ReadingTests
{
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task AnyMethod_OfAPackageOrOfSourceWithErrors_IsFollowedWithoutAnException()
    {
        // Without their global usings, these files have errors, as code has while it's typed.
        var files = Directory.GetFiles(Path.Combine(Repository.Root, "src/RpcNet.Abstractions/Messages"), "*.cs");
        var source = GeneratorHarness.Compile(files.Select(f => GeneratorHarness.Parse(File.ReadAllText(f), f)));
        var broken = source.WithOptions(source.Options.WithMetadataImportOptions(MetadataImportOptions.All))
            .AddReferences((await Packages.Files).Select(f => MetadataReference.CreateFromFile(f)));
        var whole = broken.AddSyntaxTrees(
            GeneratorHarness.Parse("global using System; global using System.Linq; global using System.Collections.Generic;"));
        Follow(broken, broken.Assembly);
        Follow(whole, whole.Assembly);
        Assert.All(whole.SourceModule.ReferencedAssemblySymbols.Where(a => Packages.All.ContainsKey(a.Name)), a => Follow(whole, a));
    }

    private static void Follow(Compilation compilation, IAssemblySymbol assembly)
    {
        var bodies = new TypeTable(compilation).Bodies;
        var methods = Symbols.Types(assembly).SelectMany(t => t.GetMembers()).OfType<IMethodSymbol>().Where(m => !m.IsStatic).Take(1000);
        var traces =
            methods.Select(m => new Trace(bodies, m.ContainingType, m, Value.Of, [.. m.Parameters.Select(p => Value.Of(p.Name))])).ToList();
        Assert.Contains(traces, t => t is { IsIncomplete: false, Result.Source: not null });
    }
}
