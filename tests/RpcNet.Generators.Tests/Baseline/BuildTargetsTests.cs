using System.Diagnostics;

namespace RpcNet.Generators.Tests.Baseline;

/// <summary>Runs dotnet build with the package's targets, on an application that references a project with a contract.</summary>
public sealed class BuildTargetsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("rpcnet C# ").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("", "", "Contracts/rpc.contract.json")]
    [InlineData("..\\api\\Bob's (v1).txt", "", "api/Bob's (v1).txt")]
    [InlineData("", "orders.contract.json", "Contracts/orders.contract.json")]
    [InlineData("other.json", "ROOT/orders.json", "orders.json")]
    public async Task File_Named_IsWrittenAndCompared(string inProject, string onCommandLine, string path)
    {
        string[] named = onCommandLine.Length == 0 ? [] : ["-p:RpcNetContractFile=" + onCommandLine.Replace("ROOT", _root, StringComparison.Ordinal)];
        WriteProject("Contracts", $"<PropertyGroup><RpcNetContractFile>{inProject}</RpcNetContractFile></PropertyGroup>");
        WriteProject("App", "<ItemGroup><ProjectReference Include=\"../Contracts/Contracts.csproj\" /></ItemGroup>");
        WriteContract("int");

        Assert.Equal("", await BuildAsync(named));
        Assert.Equal([Path.GetFullPath(path, _root)], Directory.GetFiles(_root, Path.GetFileName(path), SearchOption.AllDirectories));

        WriteContract("long");
        Assert.Contains($"warning RPCNET021: 's/A' isn't compatible with {Path.GetFileName(path)}: 'order.Id' changed", await BuildAsync(named), StringComparison.Ordinal);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task File_ByDefault_IsKeptLikeALockFile()
    {
        var file = Path.Combine(_root, "App", "rpc.contract.json");
        var assembly = Path.Combine(_root, "App/obj/Debug/net11.0/App.dll");
        WriteProject("App", "<PropertyGroup><TreatWarningsAsErrors>true</TreatWarningsAsErrors></PropertyGroup>");
        WriteContract("int", "App");
        Assert.Equal("", await BuildAsync([]));
        var written = File.ReadAllText(file);
        var compiled = File.GetLastWriteTimeUtc(assembly);
        Assert.Equal("", await BuildAsync(["--no-restore"]));
        Assert.Equal(compiled, File.GetLastWriteTimeUtc(assembly));

        // The second build skips the compiler.
        WriteContract("long", "App");
        Assert.Matches("^.*warning RPCNET021: 's/A'.*$", await BuildAsync(["--no-restore"]));
        Assert.Matches("^.*warning RPCNET021: 's/A'.*$", await BuildAsync(["--no-restore"]));
        Assert.Matches("^.*error RPCNET021: 's/A'.*$", await BuildAsync(["--no-restore", "-c", "Release", "-p:RunAnalyzers=false"]));
        Assert.Equal(written, File.ReadAllText(file));

        Assert.Equal("", await BuildAsync(["--no-restore", "-p:RpcNetWriteContract=true"]));
        Assert.Equal("", await BuildAsync(["--no-restore", "-c", "Release"]));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("<RpcNetContractBaseline>false</RpcNetContractBaseline>")]
    [InlineData("<RpcNetWriteContract>false</RpcNetWriteContract>")]
    [InlineData("<IsTestProject>true</IsTestProject>")]
    [InlineData("<DesignTimeBuild>true</DesignTimeBuild>")]
    [InlineData("<RpcNetContractFile>Contract.cs/rpc.contract.json</RpcNetContractFile>")]
    public async Task File_ThatMustNotOrCannotBeWritten_IsLeftOutSilently(string property)
    {
        WriteProject("App", $"<PropertyGroup>{property}</PropertyGroup>");
        WriteContract("int", "App");
        Assert.Equal("", await BuildAsync([]));
        Assert.Empty(Directory.GetFiles(_root, "rpc.contract.json", SearchOption.AllDirectories));
    }

    private void WriteContract(string type, string project = "Contracts") => File.WriteAllText(Path.Combine(_root, project, "Contract.cs"), $$"""
        [RpcNet.RpcService("s")] public interface IService { System.Threading.Tasks.Task A(Order order); }
        public record Order([property: PolyType.PropertyShape(Name = "größe;'%41' $(a) @(b) \"c\\d\" #endif")] {{type}} Id, (int X, int? Y)[] Points);
        """);

    private void WriteProject(string name, string content)
    {
        var (targets, binaries) = (Path.Combine(Repository.Root, "src/RpcNet.Abstractions/buildTransitive"), AppContext.BaseDirectory);
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_root, name)).FullName, name + ".csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <Import Project="{targets}/*.props" />
              <PropertyGroup><TargetFramework>net11.0</TargetFramework><NuGetAudit>false</NuGetAudit></PropertyGroup>
              <ItemGroup>
                <Reference Include="{binaries}RpcNet.Abstractions.dll;{binaries}PolyType.dll;{binaries}Nerdbank.MessagePack.dll" />
                <Analyzer Include="{binaries}RpcNet.Generators.dll" />
              </ItemGroup>
              {content}
              <Import Project="{targets}/*.targets" />
            </Project>
            """);
    }

    /// <summary>Returns the warnings and errors.</summary>
    private async Task<string> BuildAsync(string[] arguments)
    {
        var (_, output, _) = await Shell.TryAsync(new ProcessStartInfo("dotnet", ["build", "App", "-v:q", "-m:1", "-tl:off", .. arguments])
        {
            WorkingDirectory = _root,
        });
        return string.Join('\n', output.Split('\n', StringSplitOptions.TrimEntries).Where(static l => l.Contains(": ", StringComparison.Ordinal)).Distinct());
    }
}
