using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Documentation;

/// <summary>An address that a released package names keeps a page, or a forwarding page that is generated from Moved.txt.</summary>
public sealed partial class MovedPagesTests
{
    /// <summary>The new address for each old address, both relative to the repository.</summary>
    internal static readonly Dictionary<string, string> Moves =
        File.ReadLines(Path.Combine(Repository.Root, "tests", "RpcNet.Architecture.Tests", "Documentation", "Moved.txt"))
            .Where(static line => !line.StartsWith('#'))
            .Select(static line => line.Split(' '))
            .ToDictionary(static addresses => addresses[0], static addresses => addresses[1]);

    [Fact]
    public void ForwardingPages_EqualTheTable()
    {
        Assert.NotEmpty(Moves);
        Assert.Empty(Moves.Values.Intersect(Moves.Keys));
        foreach (var (old, current) in Moves)
        {
            var link = Path.GetRelativePath(Path.GetDirectoryName(old)!, current).Replace('\\', '/');
            GeneratedFiles.Check(old, $"# Moved\n\nSee [{current}]({link}).\n");
        }
    }

    /// <summary>Packages carry messages, help links, XML comments and the README. The README of 0.1 isn't checked.</summary>
    [Theory]
    [Tier(Tier.CI)]
    [InlineData("55d545a", "src")]
    [InlineData("8d1df28", "src README.md")]
    [InlineData("f43d214", "src README.md")]
    [InlineData("7820d0f", "src README.md")]
    [InlineData("0547152", "src README.md")]
    public async Task Release_ItsAddresses_Exist(string commit, string paths)
    {
        Needs.History();
        var text = await Shell.RunAsync("git", ["-C", Repository.Root, "grep", "-hI", "docs/", commit, "--", .. paths.Split(' ')]);
        var files = await Shell.RunAsync("git", ["-C", Repository.Root, "ls-tree", "-r", "--name-only", commit, "docs"]);

        // A help link is put together from a folder and the id of a diagnostic.
        var helpLinks = files.Split('\n').Where(static file => file.Contains("/diagnostics/RPCNET", StringComparison.Ordinal));
        var addresses = Address().Matches(text).Select(static match => match.Value).ToList();

        Assert.NotEmpty(addresses);
        Assert.All(addresses.Concat(helpLinks), static address => Assert.True(File.Exists(Path.Combine(Repository.Root, address))));
    }

    [GeneratedRegex(@"docs/[\w/-]+\.(md|webp)")]
    private static partial Regex Address();
}
