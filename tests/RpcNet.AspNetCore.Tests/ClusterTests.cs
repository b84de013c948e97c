using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Balancing;

namespace RpcNet.AspNetCore.Tests;

/// <summary>The dashboard's HTTP interface in a member of a running cluster.</summary>
public sealed class ClusterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 60_000)]
    public async Task Dashboard_OfAMember_ShowsAllMembersAndTheirCalls_AndDrainsOne()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var news = await News.OpenAsync(cluster.Director.Client);
        var first = await news.NextAsync();
        Assert.Equal(["director", "worker-a", "worker-b"], first.GetProperty("members").EnumerateArray().Select(static m => m.GetProperty("id").GetString()).Order());
        var traffic = (await news.NextAsync(static u => u.TryGetProperty("traffic", out var t) && t.GetProperty("methods").TryGetProperty("shop.v1.Orders/Place", out _))).GetProperty("traffic");
        Assert.True(traffic.GetProperty("total").GetProperty("rate").GetDouble() > 0);
        Assert.True(traffic.GetProperty("total").GetProperty("p99").GetDouble() > 0);

        Assert.Equal((HttpStatusCode.OK, "worker-a gets no new calls"), await ActAsync(cluster, "drain", "worker-a"));
        await Eventually.True(() => cluster.Registry.Workers.Single(static w => w.Label == "worker-a").State == RpcEndpointState.Draining, "worker-a drains");
        await news.NextAsync(static u => StateOf(u, "worker-a") == "draining");
        Assert.Equal((HttpStatusCode.OK, "worker-a gets calls again"), await ActAsync(cluster, "resume", "worker-a"));

        // The event says how the member was until then, so that the page can show it.
        await news.NextAsync(static u => u.GetProperty("events").EnumerateArray().Any(static e =>
            e.GetProperty("kind").GetString() == "tagschanged" && e.GetProperty("tags").TryGetProperty("draining", out _)));
    }

    private static string? StateOf(JsonElement update, string id) => !update.TryGetProperty("members", out var members) ? null
        : members.EnumerateArray().Where(m => m.GetProperty("id").GetString() == id).Select(static m => m.GetProperty("state").GetString()).FirstOrDefault();

    private static async Task<(HttpStatusCode Status, string? Text)> ActAsync(TestCluster cluster, string action, string member)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("rpcnet/actions", UriKind.Relative)) { Content = JsonContent.Create(new { action, member }) };
        request.Headers.Add("X-RpcNet-Dashboard", "1");
        using var response = await cluster.Director.Client.SendAsync(request, Token);
        var answer = await response.Content.ReadFromJsonAsync<JsonElement>(Token);
        var text = answer.GetProperty("text").GetString();
        return (response.StatusCode, text?.Split(" and finishes")[0]);
    }
}
