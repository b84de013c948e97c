using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class PackageVersionsTests(Versions versions)
{
    private string Version => XDocument.Load(Path.Combine(versions.Rebuilt.Sources, "Directory.Build.props")).Descendants("VersionPrefix").Single().Value;

    /// <summary>One target does it for all packages, and the slow tier looks at each.</summary>
    [Fact]
    public async Task Package_Packed_DependsOnOurExactVersion()
    {
        var (project, folder) = (Path.Combine(versions.Rebuilt.Sources, "src", "RpcNet.Hosting"), versions.Rebuilt.CreateFolder());
        await Shell.RunAsync(new("dotnet", ["pack", project, "-c", Versions.Configuration, "-o", folder, "--no-build", "--disable-build-servers", "-p:Precompile=false"]));
        using var package = ZipFile.OpenRead(Path.Combine(folder, $"RpcNet.Hosting.{Version}.nupkg"));
        var ranges = XDocument.Load(package.GetEntry("RpcNet.Hosting.nuspec")!.Open()).Descendants().Where(static e => e.Name.LocalName == "dependency")
            .ToLookup(static e => e.Attribute("id")!.Value.StartsWith("RpcNet.", StringComparison.Ordinal), static e => e.Attribute("version")!.Value);
        Assert.Equal([$"[{Version}]"], ranges[true].Distinct());
        Assert.DoesNotContain(ranges[false], static range => range.StartsWith('['));
    }

    [Fact]
    public void Templates_ByDefault_UseThisVersion() => Assert.Equal(
        [Version],
        Directory.GetDirectories(Path.Combine(versions.Rebuilt.Sources, "templates", "content"))
            .Select(static folder => JsonNode.Parse(File.ReadAllText(Path.Combine(folder, ".template.config", "template.json")))!)
            .Select(static template => (string)template["symbols"]!["RpcNetVersion"]!["defaultValue"]!).Distinct());
}
