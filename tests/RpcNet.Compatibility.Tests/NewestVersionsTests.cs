using RpcNet.Compatibility.Tests.Support;
using RpcNet.Transports;

namespace RpcNet.Compatibility.Tests;

/// <summary>The working tree's libraries run with the newest versions of the packages that they use.</summary>
[Tier(Tier.Nightly)]
public sealed class NewestVersionsTests(Versions versions)
{
    private const int TcpInsteadOfQuic = 2008;
    private const int MsQuicUnchecked = 1208;

    private static readonly Lazy<Task<string>> s_binaries = new(BuildAsync);

    [Theory]
    [InlineData("cluster", "call")]
    [InlineData("http", "http")]
    [InlineData("http", "json")]
    public async Task Facts_OfCallsAndOpenApi_StillHold(string probe, string kind)
    {
        var expected = (await versions.Rebuilt.GetFactsAsync(probe))[kind];

        var actual = (await (await InstallAsync()).GetFactsAsync(probe))[kind];

        Assert.NotEmpty(expected);
        var lost = expected.Except(actual).ToList();
        Assert.True(lost.Count == 0, $"{lost.Count} facts are no longer true:\n  {string.Join("\n  ", lost.Take(30))}");
    }

    [Theory]
    [InlineData("Auto")]
    [InlineData("SystemNetQuic")]
    [InlineData("Tcp")]
    public async Task Cluster_OfBothBuilds_SharesASingletonATopicAndACache(string engine)
    {
        Assert.SkipWhen(engine == "SystemNetQuic" && !SystemNetQuicTransport.IsSupported, "The test needs msquic.");
        var newest = await InstallAsync();
        var folder = newest.CreateFolder();
        var transport = $"Transport:Engine={engine}";
        using var first = new Member(newest, folder, [transport], new() { ["MEMBER_JOB"] = "Nightly" });
        string[] settings = [transport, $"Cluster:Seeds:0={await first.AskAsync("address")}"];
        using var second = new Member(newest, folder, settings, new() { ["MEMBER_JOB"] = "Nightly" });
        using var current = new Member(versions.Rebuilt, folder, settings, new() { ["MEMBER_JOB"] = "Nightly" });
        Member[] members = [first, second, current];
        await Task.WhenAll(members.Select(static member => member.WaitAsync("members", "3")));

        await first.AskAsync("publish tea");
        await Task.WhenAll(members.Select(static member => member.WaitAsync("heard", "tea 4.50")));
        await Task.WhenAll(members.Select(static member => member.AskAsync("call-holder")));
        await TopicTests.InvalidateAsync("remove", "a", current, first);
        await TopicTests.InvalidateAsync("remove-tag", "b", first, second);
        await TopicTests.InvalidateAsync("remove", "c", second, current);

        foreach (var fallback in (int[])[TcpInsteadOfQuic, MsQuicUnchecked])
        {
            Assert.Equal(await current.AskAsync($"logged {fallback}"), await first.AskAsync($"logged {fallback}"));
        }
    }

    private static async Task<string> BuildAsync()
    {
        // Without --force, NuGet keeps the versions of the last run. Other tests are using the libraries.
        string[] arguments =
        [
            "build", Path.Combine(Repository.Root, "eng", "newest"), "-c", Repository.Configuration,
            "--force", "--no-dependencies", "-nodeReuse:false", "-v:quiet",
        ];
        await Shell.RunAsync(new("dotnet", arguments), TimeSpan.FromMinutes(12));
        return Path.Combine(Repository.Root, "artifacts", "newest");
    }

    private async Task<Installation> InstallAsync() => versions.Rebuilt.WithBinaries(await s_binaries.Value);
}
