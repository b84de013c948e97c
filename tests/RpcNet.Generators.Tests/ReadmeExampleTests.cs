using System.Text.RegularExpressions;

namespace RpcNet.Generators.Tests;

/// <summary>The commands of the README and the first pages. RpcNet.Deployment.Tests runs their code from the packages.</summary>
[Tier(Tier.CI)]
public sealed partial class ReadmeExampleTests
{
    [Fact]
    public void Example_InstallsTheCurrentVersion()
    {
        var current = typeof(RpcServiceAttribute).Assembly.GetName().Version!.ToString(3);
        var pages = string.Concat(new[] { "README.md", "docs/get-started/tutorial.md", "docs/get-started/existing-application.md", "docs/get-started/production.md" }.Select(PrintedProgram.ReadPage));

        Assert.Equal([current], PackageVersion().Matches(pages).Select(static m => m.Groups["version"].Value).Distinct());
    }

    [GeneratedRegex(@"RpcNet\.\w+(?: --version |@)(?<version>\S+)")]
    private static partial Regex PackageVersion();
}
