using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class TopicTests(Versions versions)
{
    private const int UnreadableMessage = 3101;
    private const int FailedInvalidation = 6201;

    [Theory]
    [InlineData("Auto", false)]
    [InlineData("Tcp", true)]
    public async Task MessagesAndInvalidations_BetweenTheVersions_ArriveBothWays(string engine, bool isRebuilt)
    {
        var release = await versions.GetReleaseAsync();
        var folder = release.Released.CreateFolder();
        var transport = $"Transport:Engine={engine}";
        using var old = new Member(release.Released, folder, [transport]);
        var seed = $"Cluster:Seeds:0={await old.AskAsync("address")}";
        using var current = new Member(isRebuilt ? versions.Rebuilt : release.Upgraded, folder, [transport, seed]);
        await current.WaitAsync("members", "2");
        await old.WaitAsync("members", "2");

        await old.AskAsync("publish tea");
        await old.AskAsync("publish milk");
        await current.WaitAsync("heard", "tea 4.50, milk 4.50");
        await old.WaitAsync("heard", "tea 4.50, milk 4.50");
        await current.AskAsync("publish sugar");
        await old.WaitAsync("heard", "tea 4.50, milk 4.50, sugar 4.50");

        await InvalidateAsync("remove", "a", old, current);
        await InvalidateAsync("remove", "b", current, old);
        await InvalidateAsync("remove-tag", "c", old, current);
        await InvalidateAsync("remove-tag", "d", current, old);
    }

    internal static async Task InvalidateAsync(string command, string key, Member sender, Member receiver)
    {
        await receiver.AskAsync($"fill {key}");
        await sender.AskAsync($"{command} {key}");
        await receiver.WaitAsync($"has {key}", "False");

        // An invalidation that fails removes the entry too, with all others.
        Assert.Equal("False", await receiver.AskAsync($"logged {UnreadableMessage}"));
        Assert.Equal("False", await receiver.AskAsync($"logged {FailedInvalidation}"));
    }
}
