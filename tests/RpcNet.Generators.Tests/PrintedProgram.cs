using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Tests;

/// <summary>The program that a page prints in blocks marked <c>```csharp file=Name.cs</c>, built as a new console project would build it.</summary>
internal sealed partial class PrintedProgram : IDisposable
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-page-");
    private readonly List<PrintedProcess> _processes = [];

    // Beside the assemblies that it needs.
    private readonly string _assembly = Path.Combine(AppContext.BaseDirectory, $"Printed{Guid.NewGuid():N}.dll");

    public PrintedProgram(string page)
    {
        var result = Compile(page).WithAssemblyName(Path.GetFileNameWithoutExtension(_assembly)).Emit(_assembly);
        Assert.Empty(Problems(result.Diagnostics));
    }

    public static string ReadPage(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    /// <summary>Replaces the page's ports with ones that are free for UDP and TCP.</summary>
    public static string WithFreePorts(string page)
    {
        var ports = new Dictionary<string, string>();
        return Port().Replace(page, match =>
        {
            if (!ports.ContainsKey(match.Value))
            {
                ports[match.Value] = $"{Ports.Find()}";
            }

            return ports[match.Value];
        });
    }

    /// <summary>The compiler's errors and warnings.</summary>
    public static List<string> Check(string page) => Problems(Compile(page).GetDiagnostics());

    /// <summary>The page's lines with <c>dotnet run</c>.</summary>
    public static string[] Commands(string page) => [.. Command().Matches(page).Select(static m => m.Value)];

    /// <summary>Starts the program with the arguments and environment variables of one of the <see cref="Commands"/>.</summary>
    public PrintedProcess Start(string command)
    {
        var parts = Command().Match(command).Groups;
        var variables = parts["name"].Captures.Zip(parts["value"].Captures).ToDictionary(static v => v.First.Value, static v => v.Second.Value);

        // The user's own development certificates stay untouched.
        variables["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(_folder.FullName, "certificates");
        var process = new PrintedProcess(_assembly, parts["arguments"].Value.Split(' '), variables, _folder.FullName);
        _processes.Add(process);
        return process;
    }

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _folder.Delete(recursive: true);
        File.Delete(_assembly);
    }

    /// <summary>A later block replaces an earlier one with the same file name.</summary>
    private static Compilation Compile(string page)
    {
        var trees = CodeBlock().Matches(page)
            .GroupBy(static m => m.Groups["name"].Value)
            .Select(static file => GeneratorHarness.Parse(file.Last().Groups["text"].Value, file.Key))
            .Append(GeneratorHarness.Parse(ImplicitUsings, "Usings.cs"));
        return GeneratorHarness.WithGenerated(GeneratorHarness.Compile(trees)
            .WithOptions(new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable)));
    }

    private static List<string> Problems(IEnumerable<Diagnostic> diagnostics) =>
        [.. diagnostics.Where(static d => d.Severity >= DiagnosticSeverity.Warning && d.Id != "CS1591").Select(static d => d.ToString())];

    [GeneratedRegex(@"```csharp file=(?<name>\S+)\n(?<text>.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"^(?:(?<name>\w+)=(?<value>\S+) )*dotnet run --no-build (?:-e (?<name>\w+)=(?<value>\S+) )*-- (?<arguments>.+)$", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"\b6[12]00\d\b")]
    private static partial Regex Port();
}
