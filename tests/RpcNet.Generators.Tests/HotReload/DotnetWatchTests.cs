using System.Diagnostics;

namespace RpcNet.Generators.Tests.HotReload;

/// <summary>Edits a program that runs under the real dotnet watch, with the package's targets.</summary>
[Tier(Tier.Nightly)]
public sealed class DotnetWatchTests : IDisposable
{
    private const string Started = "The program has started";

    private const string Program = $$"""
        System.Console.WriteLine("{{Started}}");
        var last = "";
        while (true)
        {
            var versions = $"Versions: {Shop.Version()} {Order.Version()} {Address.Version()}";
            if (versions != last) System.Console.WriteLine(last = versions);
            System.Threading.Thread.Sleep(100);
        }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly string _root = Directory.CreateTempSubdirectory("rpcnet-watch").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Edit_RestartsTheProgram_OnlyIfItChangesAContractsShape()
    {
        WriteProjects();
        await using var watch = new ChildProcess(new ProcessStartInfo("dotnet", ["watch", "--non-interactive", "--verbose"])
        {
            WorkingDirectory = Path.Combine(_root, "App"),
            Environment = { ["DOTNET_CLI_UI_LANGUAGE"] = "en" },
        });
        await ExpectStartAsync(from: 0);
        foreach (var edit in EditedProgram.OfCode)
        {
            await watch.ExpectAsync("Versions:", Limit, Apply(edit));
        }

        Assert.Single(watch.Lines, Started);
        foreach (var edit in EditedProgram.OfShape)
        {
            await ExpectStartAsync(Apply(edit));
        }

        async Task ExpectStartAsync(int from)
        {
            await watch.ExpectAsync(Started, Limit, from);
            await watch.ExpectAsync("Versions:", Limit, from);
            await watch.ExpectAsync("Waiting for changes", Limit, from);
        }

        int Apply((string From, string To) edit)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"{edit}");
            var lines = watch.Lines.Length;
            var project = EditedProgram.Domain.Contains(edit.From, StringComparison.Ordinal) ? "Domain" : "Contracts";
            var file = Path.Combine(_root, project, "Code.cs");
            File.WriteAllText(file, File.ReadAllText(file).Replace(edit.From, edit.To, StringComparison.Ordinal));
            return lines;
        }
    }

    private void WriteProjects()
    {
        const string Framework = "<TargetFramework>net11.0</TargetFramework>";
        var binaries = AppContext.BaseDirectory;
        var package = $"""
            <ItemGroup>
              <Reference Include="{binaries}RpcNet.Abstractions.dll;{binaries}PolyType.dll;{binaries}Nerdbank.MessagePack.dll" />
              <Analyzer Include="{binaries}RpcNet.Generators.dll" />
            </ItemGroup>
            <Import Project="{Repository.Root}/src/RpcNet.Abstractions/buildTransitive/*.*" />
            """;

        // The contracts reach the domain only through another project, and must choose its framework.
        WriteProject("Domain", EditedProgram.Domain, "<TargetFrameworks>net11.0</TargetFrameworks>", "");
        WriteProject("Between", "", Framework, Reference("Domain"));
        WriteProject("Contracts", EditedProgram.Contracts, Framework, Reference("Between") + package);
        WriteProject("App", Program, Framework + "<OutputType>Exe</OutputType>", Reference("Contracts") + package);

        static string Reference(string name) => $"<ItemGroup><ProjectReference Include=\"../{name}/{name}.csproj\" /></ItemGroup>";
    }

    private void WriteProject(string name, string code, string properties, string content)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_root, name)).FullName;
        File.WriteAllText(Path.Combine(folder, "Code.cs"), code);
        File.WriteAllText(Path.Combine(folder, name + ".csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>{properties}<NuGetAudit>false</NuGetAudit><RunAnalyzers>false</RunAnalyzers></PropertyGroup>
              {content}
            </Project>
            """);
    }
}
