using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Kit;

/// <summary>Test projects use the kit's helpers, and have no copies of them.</summary>
public sealed class SingleCopyTests
{
    private const string PollingLoop = @"while \(!(await )?condition\(\)\)\s*\{(.*\n){1,9}?\s*await Task\.Delay";

    /// <summary>The owner must match too, so a pattern can't go stale unnoticed.</summary>
    [Theory]
    [InlineData("Eventually.cs", @"class Eventually\b")]
    [InlineData("Eventually.cs", PollingLoop)]
    [InlineData("Repository.cs", @"class Repository\b|""RpcNet\.sln""|\[CallerFilePath\]|(\.\./){4}")]
    [InlineData("ChildProcess.cs", @"\bProcess\.Start\(|new Process\s*[({]|EntryPoint = ""kill""")]
    [InlineData("TestRun.cs", @"""RPCNET_(TESTS|PART|SEEDS|UPDATE_FILES)""\)")]
    [InlineData("WorkTreePackages.cs", @"""pack"",.*""--no-build""")]
    public void Helper_IsOnlyInTheKit(string owner, string pattern)
    {
        var tests = Path.Combine(Repository.Root, "tests");
        var matching = Directory.GetDirectories(tests, "*.Tests").Append(Path.Combine(tests, "RpcNet.TestKit"))
            .SelectMany(static project => Directory.GetFiles(project, "*.cs", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(tests, file).Replace('\\', '/'))
            .Where(static file => !Regex.IsMatch(file, $"/(bin|obj)/|/{nameof(SingleCopyTests)}"))
            .Where(file => Regex.IsMatch(File.ReadAllText(Path.Combine(tests, file)), pattern));

        Assert.Equal($"RpcNet.TestKit/{owner}", Assert.Single(matching));
    }

    [Fact]
    public void Kit_ReferencesNoProject() => Assert.DoesNotContain(
        "<ProjectReference", File.ReadAllText(Path.Combine(Repository.Root, "tests/RpcNet.TestKit/RpcNet.TestKit.csproj")));
}
