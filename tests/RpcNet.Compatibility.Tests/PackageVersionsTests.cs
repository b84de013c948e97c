using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class PackageVersionsTests(Versions versions)
{
    private string Version => XDocument.Load(Path.Combine(versions.Rebuilt.Sources, "Directory.Build.props")).Descendants("VersionPrefix").Single().Value;

    /// <summary>One target does it for all packages, and the sweep looks at each.</summary>
    [Fact]
    public async Task Package_Packed_DependsOnOurExactVersion()
    {
        var (project, folder) = (Path.Combine(versions.Rebuilt.Sources, "src", "RpcNet.Hosting"), versions.Rebuilt.CreateFolder());
        await WorkTreePackages.PackAsync(project, folder, "--disable-build-servers", "-p:Precompile=false");
        using var package = ZipFile.OpenRead(Path.Combine(folder, $"RpcNet.Hosting.{Version}.nupkg"));
        var ranges = XDocument.Load(package.GetEntry("RpcNet.Hosting.nuspec")!.Open()).Descendants().Where(static e => e.Name.LocalName == "dependency")
            .ToLookup(static e => e.Attribute("id")!.Value.StartsWith("RpcNet.", StringComparison.Ordinal), static e => e.Attribute("version")!.Value);
        Assert.Equal([$"[{Version}]"], ranges[true].Distinct());
        Assert.DoesNotContain(ranges[false], static range => range.StartsWith('['));
    }

    [Theory]
    [InlineData("VersionSuffix=preview.1", "{0}-preview.1")]
    [TierData(Tier.Nightly, "Version=9.8.7", "9.8.7")]
    public async Task Templates_Packed_UseTheVersionOfTheirPackage(string property, string expected)
    {
        var version = string.Format(expected, Version);
        var project = Path.Combine(versions.Rebuilt.Sources, "templates");
        var folder = versions.Rebuilt.CreateFolder();

        await Shell.RunAsync(new(
            "dotnet", ["pack", project, "-o", folder, "--artifacts-path", folder, "--disable-build-servers", $"-p:{property}"]), TestDefaults.ProgramLimit);

        using var package = ZipFile.OpenRead(Path.Combine(folder, $"RpcNet.Templates.{version}.nupkg"));
        Assert.All(Directory.GetDirectories(Path.Combine(project, "content")), template =>
        {
            var path = $"content/{Path.GetFileName(template)}/.template.config/template.json";
            var settings = JsonNode.Parse(Assert.Single(package.Entries, entry => entry.FullName == path).Open())!;
            Assert.Equal(version, (string?)settings["symbols"]!["RpcNetVersion"]!["defaultValue"]);
        });
    }
}
