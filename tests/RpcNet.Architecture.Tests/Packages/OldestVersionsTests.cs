using System.Diagnostics;
using System.Xml.Linq;

namespace RpcNet.Architecture.Tests.Packages;

/// <summary>An application uses the packages, and names exactly the oldest version that they allow of each dependency.</summary>
[Tier(Tier.CI)]
public sealed class OldestVersionsTests(PackagesTests.PackagesFixture packages)
    : IClassFixture<PackagesTests.PackagesFixture>, IDisposable
{
    private const string Program = """
        await Aot.Hosted.GrpcCode.CheckAsync();
        await Aot.Hosted.Packages.CheckAsync();
        Folder.Delete(recursive: true);
        """;

    /// <summary>FusionCache and service discovery themselves need later patches. ReadmeTests runs without them.</summary>
    private static readonly string[] RaisedByOthers =
    [
        "Microsoft.Extensions.Configuration.Binder",
        "Microsoft.Extensions.DependencyInjection.Abstractions",
        "Microsoft.Extensions.Logging.Abstractions",
        "Microsoft.Extensions.Options.ConfigurationExtensions",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("rpcnet-oldest-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Application_OnTheOldestVersions_RestoresBuildsAndRuns()
    {
        var versions = ReadOldestVersions();
        Assert.Equal("11.0.0", versions["Microsoft.Extensions.Hosting"]);
        versions["Grpc.Net.Client"] = versions["Grpc.AspNetCore.Server"];
        var central = XDocument.Load(Path.Combine(Repository.Root, "Directory.Packages.props")).Descendants();
        foreach (var name in new[] { "Grpc.Tools", "Serilog.Extensions.Hosting", "Serilog.Sinks.Console" })
        {
            versions[name] = central.Single(e => e.Attribute("Include")?.Value == name).Attribute("Version")!.Value;
        }

        File.WriteAllText(Path.Combine(_folder, "Oldest.csproj"), DescribeProject(versions));
        File.WriteAllText(Path.Combine(_folder, "Program.cs"), Program);
        var run = new ProcessStartInfo("dotnet", ["run", "--disable-build-servers"]) { WorkingDirectory = _folder };

        // The user's cache may have other packages of the same version.
        run.Environment["NUGET_PACKAGES"] = Path.Combine(_folder, "obj", "cache");
        var output = await Shell.RunAsync(run, TimeSpan.FromMinutes(10));

        Assert.Contains("ok: test host", output);
    }

    /// <summary>An older version has a known vulnerability.</summary>
    [Theory]
    [InlineData("Grpc.AspNetCore.Server", "2.85.0")]
    [InlineData("KubernetesClient", "17.0.14")]
    [InlineData("MessagePack", "3.1.9")]
    [InlineData("Microsoft.IdentityModel.Protocols.OpenIdConnect", "7.1.2")]
    [InlineData("Nerdbank.MessagePack", "1.2.4")]
    [InlineData("Npgsql", "8.0.3")]
    [InlineData("OpenTelemetry.Api", "1.15.3")]
    public void Dependency_WithAnAdvisory_HasItsFix(string package, string fixedIn)
    {
        var required = Version.Parse(ReadOldestVersions()[package]);

        Assert.True(required >= Version.Parse(fixedIn), $"{package} is fixed in {fixedIn}, but programs would get {required}.");
    }

    /// <summary>Returns the versions of our packages, and the lower bounds of their dependencies.</summary>
    private Dictionary<string, string> ReadOldestVersions()
    {
        Dictionary<string, string> versions = [];

        // Aspire runs in an app host, not in an application.
        foreach (var name in Rules.Arrows.Keys.Where(static name => name != "RpcNet.Aspire.Hosting"))
        {
            using var package = packages.Open(name, "nupkg");
            var elements = XDocument.Load(package.GetEntry($"{name}.nuspec")!.Open()).Descendants()
                .ToLookup(static e => e.Name.LocalName);
            versions[name] = elements["version"].Single().Value;
            foreach (var dependency in elements["dependency"])
            {
                versions[dependency.Attribute("id")!.Value] = dependency.Attribute("version")!.Value.Split(',')[0].Trim('[', ']');
            }
        }

        return versions;
    }

    /// <summary>The checks of the Native AOT program use most optional packages, so this program borrows them.</summary>
    private string DescribeProject(Dictionary<string, string> versions)
    {
        var checks = Path.Combine(Repository.Root, "tests", "assets", "RpcNet.Aot.Hosted");
        var protos = Path.Combine(Repository.Root, "tests", "RpcNet.AspNetCore.Tests", "GrpcAndHttp", "Protos");
        var usings = XDocument.Load(Path.Combine(checks, "RpcNet.Aot.Hosted.csproj")).Descendants("Using");
        var references = versions.ExceptBy(RaisedByOthers, static package => package.Key)
            .Select(static package => $"""<PackageReference Include="{package.Key}" Version="[{package.Value}]" />""");
        return $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <RunAnalyzers>false</RunAnalyzers>
                <RestoreAdditionalProjectSources>{packages.Folder}</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="{checks}/*.cs" Exclude="{checks}/Program.cs;{checks}/LibraryClasses.cs" />
                <Protobuf Include="{protos}/notes.proto;{protos}/probe.proto" ProtoRoot="{protos}" />
                {string.Concat(usings)}
                {string.Concat(references)}
              </ItemGroup>
            </Project>
            """;
    }
}
