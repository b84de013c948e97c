using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Packages;

/// <summary>What projects of other frameworks and languages see when they build with the packages.</summary>
[Tier(Tier.CI)]
public sealed class ConsumerTests(PackagesTests.PackagesFixture packages) : IClassFixture<PackagesTests.PackagesFixture>, IDisposable
{
    private const string Contract = """
        [RpcNet.RpcService("greeter")] public interface IGreeter { System.Threading.Tasks.Task<string> GreetAsync(string name); }
        """;

    private readonly string _root = Directory.CreateTempSubdirectory("rpcnet-consumer-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [TierData(Tier.Nightly, "RpcNet.Abstractions", "netstandard2.0")]
    [TierData(Tier.Nightly, "RpcNet.Abstractions", "net8.0;net11.0")]
    [InlineData("RpcNet.Hosting", "net8.0")]
    [TierData(Tier.Nightly, "RpcNet.Transports.Ngtcp2", "net9.0")]
    public async Task OlderFramework_GetsOneError(string package, string frameworks) =>
        Assert.Matches($"^error NU1202: Package {package} .* supports: net11.0", Assert.Single(await BuildAsync(Create("cs", Contract, frameworks, package))));

    [Theory]
    [TierData(Tier.Nightly, "fs", "namespace N\n[<RpcNet.RpcService(\"a\")>]\ntype IA =\n    abstract A: unit -> System.Threading.Tasks.Task")]
    [TierData(Tier.Nightly, "vb", "<RpcNet.RpcService(\"a\")>\nPublic Interface IA\nEnd Interface")]
    public async Task OtherLanguage_ThatDeclaresAContract_IsToldWhatWorks(string language, string source) =>
        Assert.StartsWith("warning RPCNET051", Assert.Single(await BuildAsync(Create(language, source))));

    [Theory]
    [TierData(Tier.Nightly, "fs", "namespace N\n(* [<RpcService(\"a\")>] *)\ntype G() =\n    interface IGreeter with\n        member _.GreetAsync name = task { return name }")]
    [InlineData("vb", "' <RpcService(\"a\")>\nPublic Class G\nInherits GreeterBase\nPublic T As Type = GetType(RpcNet.RpcServiceAttribute)\nEnd Class")]
    public async Task OtherLanguage_ThatImplementsAContract_BuildsCleanly(string language, string source) =>
        Assert.Empty(await BuildAsync(Create(language, source, items: $"<ProjectReference Include=\"{Create("cs", Contract)}\" />")));

    /// <summary>Returns the warnings and errors.</summary>
    private static async Task<string[]> BuildAsync(string project)
    {
        var (_, output) = await Shell.TryAsync("dotnet", ["build", project, "-v:quiet", "-m:1"]);
        Assert.Contains("Time Elapsed", output);
        return [.. Regex.Matches(output, @"\b(warning|error) \w*:.*").Select(static match => match.Value).Distinct()];
    }

    private string Create(string language, string source, string frameworks = "net11.0", string package = "RpcNet.Abstractions", string items = "")
    {
        var folder = Directory.CreateDirectory(Path.Combine(_root, language)).FullName;
        var project = Path.Combine(folder, $"{language}.{language}proj");
        var version = Path.GetFileNameWithoutExtension(Directory.GetFiles(packages.Folder, $"{package}.?.*.nupkg").Single())[(package.Length + 1)..];
        File.WriteAllText(Path.Combine(folder, $"Source.{language}"), source);
        File.WriteAllText(project, $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFrameworks>{frameworks}</TargetFrameworks>
                <RestoreAdditionalProjectSources>{packages.Folder}</RestoreAdditionalProjectSources>
                <RestorePackagesPath>{_root}/packages</RestorePackagesPath>
                <EnableTargetingPackDownload>false</EnableTargetingPackDownload>
                <EnableDefaultCompileItems>false</EnableDefaultCompileItems>
                <CheckEolTargetFramework>false</CheckEolTargetFramework>
                <NuGetAudit>false</NuGetAudit>
                <NoWarn>NU1603</NoWarn>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="Source.{language}" />
                <PackageReference Include="{package}" Version="{version}" />
                {items}
              </ItemGroup>
            </Project>
            """);
        return project;
    }
}
