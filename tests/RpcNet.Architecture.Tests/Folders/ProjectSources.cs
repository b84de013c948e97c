using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Architecture.Tests.Folders;

/// <summary>Reads the sources of a project, and lets the compiler resolve their names.</summary>
internal static class ProjectSources
{
    private const string ImplicitUsings =
        """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly Lazy<PortableExecutableReference[]> References = new(static () =>
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(static p => MetadataReference.CreateFromFile(p))]);

    /// <summary>The text of each source file, by its path within the project.</summary>
    public static IEnumerable<(string Path, string Text)> Read(string project)
    {
        var root = Path.Combine(Repository.Root, "src", project);
        return Directory.GetFiles(root, "*.cs", SearchOption.AllDirectories)
            .Select(file => (Path: Path.GetRelativePath(root, file), File: file))
            .Where(static f => !f.Path.StartsWith("obj", StringComparison.Ordinal) && !f.Path.StartsWith("bin", StringComparison.Ordinal))
            .Select(static f => (f.Path, File.ReadAllText(f.File)));
    }

    /// <summary>Returns a model for each file. The project's own assembly isn't referenced.</summary>
    public static IEnumerable<SemanticModel> Compile(string project, IEnumerable<(string Path, string Text)> files)
    {
        // Names resolve the same without the analysis of nullability, which would take most of the time.
        var options = new CSharpParseOptions(LanguageVersion.Preview).WithFeatures([new("run-nullable-analysis", "never")]);
        var trees = files.Select(f => CSharpSyntaxTree.ParseText(f.Text, options, f.Path)).ToList();
        var compilation = CSharpCompilation.Create(
            project,
            [.. trees, CSharpSyntaxTree.ParseText(ImplicitUsings, options)],
            References.Value.Where(r => Path.GetFileNameWithoutExtension(r.FilePath) != project),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true));
        return trees.Select(tree => compilation.GetSemanticModel(tree));
    }

    /// <summary>Returns the types and members that some code uses, each with the type to which it belongs.</summary>
    public static IEnumerable<(ISymbol Symbol, INamedTypeSymbol Type)> FindUses(SemanticModel model, SyntaxNode code)
    {
        foreach (var node in code.DescendantNodes().Where(static n => n is SimpleNameSyntax or BaseObjectCreationExpressionSyntax))
        {
            var info = model.GetSymbolInfo(node);
            var symbol = info.Symbol ?? info.CandidateSymbols.FirstOrDefault();
            if ((symbol as INamedTypeSymbol ?? symbol?.ContainingType)?.OriginalDefinition is { } type)
            {
                yield return (symbol!, type);
            }
        }
    }
}
