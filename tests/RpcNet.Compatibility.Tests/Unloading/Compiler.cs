using System.Reflection;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Generators;

namespace RpcNet.Compatibility.Tests.Unloading;

/// <summary>Compiles a user's sources with the current libraries and generators.</summary>
internal static class Compiler
{
    private const string ImplicitUsings =
        """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Threading; global using System.Threading.Tasks;
        """;

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(static path => Path.GetFileNameWithoutExtension(path) is not ("RpcNet.Generators" or "RpcNet.Compatibility.Tests"))
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    private static readonly Type PolyTypeGenerator = AssemblyLoadContext.Default
        .LoadFromAssemblyPath(typeof(Compiler).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(static a => a.Key == "PolyTypeGenerator").Value!)
        .GetTypes().Single(static type => typeof(IIncrementalGenerator).IsAssignableFrom(type) && !type.IsAbstract);

    public static Compilation Create(string name, IEnumerable<(string Path, string Text)> files, OutputKind kind = OutputKind.DynamicallyLinkedLibrary)
    {
        var compilation = CSharpCompilation.Create(
            name,
            files.Where(static f => f.Path.EndsWith(".cs", StringComparison.Ordinal)).Append((Path: "Usings.cs", Text: ImplicitUsings))
                .Select(static f => CSharpSyntaxTree.ParseText(f.Text, path: f.Path)),
            References,
            new(kind, nullableContextOptions: NullableContextOptions.Enable));
        CSharpGeneratorDriver.Create(new ContractGenerator(), (IIncrementalGenerator)Activator.CreateInstance(PolyTypeGenerator)!)
            .RunGeneratorsAndUpdateCompilation(compilation, out var generated, out var diagnostics);
        Assert.Empty(diagnostics);
        return generated;
    }

    /// <summary>Returns the assembly of sources that must compile.</summary>
    public static byte[] Emit(string name, IEnumerable<(string Path, string Text)> files, OutputKind kind = OutputKind.DynamicallyLinkedLibrary)
    {
        using var assembly = new MemoryStream();
        var result = Create(name, files, kind).Emit(assembly);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(static d => d.Severity == DiagnosticSeverity.Error)));
        return assembly.ToArray();
    }
}
