using System.Text.RegularExpressions;

namespace RpcNet.Hosting.Tests.Calls;

public sealed partial class ComingFromGrpcTests
{
    /// <summary>Each difference that docs/decide/comparisons.md states is backed by a test of <see cref="CallSuite"/>.</summary>
    [Fact]
    public void Differences_OnTheDocumentationPage_NameTestsThatExist()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "decide", "comparisons.md"));
        var start = page.IndexOf("## What behaves differently", StringComparison.Ordinal);
        var end = page.IndexOf("## Deliberate differences", StringComparison.Ordinal);
        var rows = page[start..end].Split('\n').Where(static line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(1).ToList();
        var tests = typeof(CallSuite).GetMethods().Select(static m => m.Name).ToHashSet();
        Assert.NotEmpty(rows);
        Assert.All(rows, row => Assert.Contains(TestComment().Match(row).Groups[1].Value, tests));

        // Some of the deliberate differences name a test besides their habit.
        Assert.All(TestComment().Matches(page[end..]), comment => Assert.Contains(comment.Groups[1].Value, tests));
    }

    [GeneratedRegex(@"<!--test:(\w+)-->")]
    private static partial Regex TestComment();
}
