using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Tests.Libraries;

/// <summary>Restores the packages of Packages.txt, and chooses types from them.</summary>
internal static class Packages
{
    public static readonly Dictionary<string, string[]> All = File
        .ReadLines(Path.Combine(Repository.Root, "tests/RpcNet.Generators.Tests/Libraries/Packages.txt"))
        .Skip(1).Select(line => line.Split(' ')).ToDictionary(words => words[0], words => words[1..]);

    private static readonly string[] Services =
        ["Client", "Service", "Config", "Credential", "Connection", "Handler", "Provider", "Exception", "Attribute"];
    private static readonly Lazy<Task<string[]>> Restored = new(RestoreAsync);

    /// <summary>The assemblies that this process doesn't have already.</summary>
    public static Task<string[]> Files => Restored.Value;

    /// <summary>Such types aren't data, and their code may look for servers or credentials.</summary>
    public static bool IsService(string name) => Services.Any(name.Contains);

    /// <summary>The named types, and others with public properties in the order of their names' hashes.</summary>
    public static async Task<List<string>> TypesAsync(string package, int count)
    {
        var compilation = GeneratorHarness.Compile().AddReferences((await Files).Select(f => MetadataReference.CreateFromFile(f)));
        var text = compilation.GetSpecialType(SpecialType.System_String);
        return
        [
            .. Symbols.Types(compilation.SourceModule.ReferencedAssemblySymbols.Single(a => a.Name == package))
                .Where(t => t is { TypeKind: TypeKind.Class or TypeKind.Struct, IsAbstract: false, IsStatic: false, IsRefLikeType: false })
                .Where(t => Symbols.IsPublic(t) && t.ContainingType?.IsGenericType != true && !IsService(t.Name))
                .Where(t => t.GetMembers().Any(m => m is IPropertySymbol) && Symbols.Attribute(t, "System.ObsoleteAttribute") is null)
                .Where(t =>
                    t.TypeParameters.All(p => p is { ConstraintTypes: [], HasValueTypeConstraint: false, HasConstructorConstraint: false }))
                .OrderByDescending(t => All[package].Contains(t.Name))
                .ThenBy(t => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(t.Name))), StringComparer.Ordinal)
                .Take(count)
                .Select(t => (t.Arity == 0 ? t : t.Construct([.. t.TypeParameters.Select(_ => text)])).ToDisplayString(Symbols.Readable)),
        ];
    }

    private static async Task<string[]> RestoreAsync()
    {
        var folder = Directory.CreateTempSubdirectory("rpcnet-libraries").FullName;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Record.Exception(() => Directory.Delete(folder, recursive: true));
        await File.WriteAllTextAsync(Path.Combine(folder, "Libraries.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <EnableDynamicLoading>true</EnableDynamicLoading>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>{string.Concat(All.Select(p => $"<PackageReference Include=\"{p.Key}\" Version=\"{p.Value[0]}\" />"))}</ItemGroup>
            </Project>
            """);
        var (code, output, _) =
            await Shell.TryAsync(new ProcessStartInfo("dotnet", ["build", "-o", "lib", "-v:q"]) { WorkingDirectory = folder });
        Assert.True(code == 0, output);
        var present = GeneratorHarness.References.Select(r => Path.GetFileName(r.Display));
        return [.. Directory.GetFiles(Path.Combine(folder, "lib"), "*.dll").ExceptBy(present, Path.GetFileName)];
    }
}
