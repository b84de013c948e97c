using System.Diagnostics;
using System.Text.Json;

namespace RpcNet.Deployment.Tests.Containers;

/// <summary>The base image that the SDK computes with the package's targets. No registry is contacted.</summary>
[Tier(Tier.CI)]
public sealed class BaseImageTests
{
    [Theory]
    [InlineData("PublishAot=true", "runtime-deps:11.0")]
    [InlineData("PublishTrimmed=true;InvariantGlobalization=true", "runtime-deps:11.0")]
    [InlineData("PublishAot=true;ContainerFamily=resolute-chiseled", "runtime-deps:11.0-resolute-chiseled-extra")]
    [InlineData("PublishAot=true;ContainerBaseImage=registry.test/own:1-noble-chiseled", "own:1-noble-chiseled")]
    [TierData(Tier.Nightly, "PublishTrimmed=true;RuntimeIdentifier=linux-musl-x64", "runtime-deps:11.0-alpine-extra")]
    [TierData(Tier.Nightly, "PublishAot=true;ContainerRuntimeIdentifiers=\"linux-x64;linux-arm64\"", "runtime-deps:11.0")]
    [TierData(Tier.Nightly, "SelfContained=false", "aspnet:11.0")]
    public async Task BaseImage_UnlessTheProjectChooses_IsNotChiseled(string properties, string expected)
    {
        using var folder = new TempFolder();
        var project = Path.Combine(folder.Path, "orders.csproj");
        File.WriteAllText(project, $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework><SelfContained>true</SelfContained></PropertyGroup>
              <Import Project="{Repository.Root}/src/RpcNet.Transports.Ngtcp2/buildTransitive/*.targets" />
            </Project>
            """);

        // The SDK pulls the image by these two properties.
        string[] arguments =
            ["msbuild", project, "-t:ComputeContainerConfig", $"-p:{properties}", "-getProperty:ContainerBaseName,ContainerBaseTag", "-nr:false"];
        var output = await Shell.RunAsync(new ProcessStartInfo("dotnet", arguments), cancellationToken: TestContext.Current.CancellationToken);

        var computed = JsonElement.Parse(output).GetProperty("Properties");
        var image = $"{computed.GetProperty("ContainerBaseName")}:{computed.GetProperty("ContainerBaseTag")}";
        Assert.Equal(expected, image.Split('/')[^1]);
    }
}
