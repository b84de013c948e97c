using System.Text.RegularExpressions;

namespace RpcNet.Samples.Tests.Shop;

[Tier(Tier.CI)]
public sealed class JobGuideTests
{
    [Fact]
    public void Guide_ItsCode_IsInTheSample()
    {
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "samples", "Shop", "README.md"));
        var files = Directory.GetFiles(Path.Combine(Repository.Root, "samples", "Shop", "Jobs"));
        var sample = RemoveSpaces(string.Concat(files.Select(File.ReadAllText)));

        var blocks = Regex.Matches(guide, "```csharp(.*?)```", RegexOptions.Singleline);

        Assert.NotEmpty(blocks);
        Assert.All(blocks, block => Assert.Contains(RemoveSpaces(block.Groups[1].Value), sample));
    }

    private static string RemoveSpaces(string code) => Regex.Replace(code, @"\s", "");
}
