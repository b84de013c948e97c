using Microsoft.AspNetCore.Builder;
using RpcNet.AspNetCore.Tests.Support;

namespace RpcNet.AspNetCore.Tests;

/// <summary>The stream that all browsers share.</summary>
public sealed class FeedTests : IAsyncLifetime
{
    private readonly FakeAdmin _admin = new();
    private WebHost _host = null!;

    public async ValueTask InitializeAsync() => _host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => _admin).AllowAnonymous());

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact(Timeout = 60_000)]
    public async Task Texts_OfMembers_AreEscaped()
    {
        const string Hostile = "東京\u202E\n";
        await using var news = await News.OpenAsync(_host.Client);
        var member = FakeAdmin.Member("a") with { Name = Hostile, Version = Hostile, Ejected = Hostile, Problem = Hostile, Tags = new() { [Hostile] = Hostile } };
        _admin.Send(FakeAdmin.Update(member) with { Events = [new() { Time = DateTimeOffset.UtcNow, Kind = default, Observer = "a", Text = Hostile }] });

        var update = await news.NextAsync();
        var shown = update.GetProperty("members")[0];
        var tag = Assert.Single(shown.GetProperty("tags").EnumerateObject());
        string?[] texts =
        [
            tag.Name, tag.Value.GetString(), update.GetProperty("events")[0].GetProperty("text").GetString(),
            .. ((string[])["name", "version", "ejected", "problem"]).Select(name => shown.GetProperty(name).GetString()),
        ];
        Assert.All(texts, static text => Assert.Equal(@"東京\u202E\n", text));
    }

    [Fact(Timeout = 60_000)]
    public async Task Browsers_ShareOneWatch_ThatEndsWithTheLast()
    {
        await using (var first = await News.OpenAsync(_host.Client))
        {
            _admin.Send(FakeAdmin.Update(FakeAdmin.Member("a")));
            Assert.True((await first.NextAsync()).GetProperty("isComplete").GetBoolean());

            // One that comes later gets everything, and then the same news.
            await using var second = await News.OpenAsync(_host.Client);
            Assert.Equal("a", Assert.Single((await second.NextAsync()).GetProperty("members").EnumerateArray()).GetProperty("id").GetString());
            _admin.Send(FakeAdmin.Update(FakeAdmin.Member("b")) with { Removed = ["a"] });
            foreach (var browser in (News[])[first, second])
            {
                var update = await browser.NextAsync();
                Assert.False(update.GetProperty("isComplete").GetBoolean());
                Assert.Equal("a", Assert.Single(update.GetProperty("removed").EnumerateArray()).GetString());
            }

            Assert.Equal((1, 1), (_admin.Watches, _admin.Started));
        }

        await Eventually.True(() => _admin.Watches == 0, "nobody watches");
    }

    [Fact(Timeout = 60_000)]
    public async Task Watch_ThatFails_IsExplainedAndStartsAgain()
    {
        await using var news = await News.OpenAsync(_host.Client);
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("a")));
        await news.NextAsync();
        _admin.Fail();
        Assert.Equal("This member has stopped to observe the cluster.", (await news.NextAsync()).GetProperty("problem").GetString());
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("b")));
        var update = await news.NextAsync();
        Assert.True(update.GetProperty("isComplete").GetBoolean());
        Assert.False(update.TryGetProperty("problem", out _));
        Assert.Equal("b", Assert.Single(update.GetProperty("members").EnumerateArray()).GetProperty("id").GetString());
    }

    [Fact(Timeout = 60_000)]
    public async Task Watch_ThatNeverWorked_IsExplainedToALaterBrowser()
    {
        await using var first = await News.OpenAsync(_host.Client);
        _admin.Fail();
        await first.NextAsync();
        await using var later = await News.OpenAsync(_host.Client);
        Assert.Equal("This member has stopped to observe the cluster.", (await later.NextAsync()).GetProperty("problem").GetString());
    }

    [Fact(Timeout = 60_000)]
    public async Task Observer_ThatChanges_BeginsWithEverything()
    {
        await using var news = await News.OpenAsync(_host.Client);
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("a"), FakeAdmin.Member("director")));
        await news.NextAsync();
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("a")) with { Observer = "a" });
        var update = await news.NextAsync();
        Assert.True(update.GetProperty("isComplete").GetBoolean());
        Assert.Single(update.GetProperty("members").EnumerateArray());
    }

    /// <summary>Otherwise the server would wait for the browsers until its time to stop is over.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Server_ThatStops_EndsTheStreams()
    {
        var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => _admin).AllowAnonymous());
        await using var news = await News.OpenAsync(host.Client);
        var ended = news.EndAsync();
        await host.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
        await ended.WaitAsync(TestContext.Current.CancellationToken);
    }
}
