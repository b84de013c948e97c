using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Admin;

namespace RpcNet.Hosting.Tests.Calls.Agents;

/// <summary>Real connections that end as planned, under calls that can't be sent again.</summary>
[Tier(Tier.CI)]
public sealed class RenewalTests : IAsyncDisposable
{
    private readonly Company _company = new();

    public ValueTask DisposeAsync() => _company.DisposeAsync();

    [Fact]
    public async Task Agent_ThroughWebSockets_RenewsAtADrainedMemberAndMovesWhenItStops()
    {
        var first = await StartWebAsync("member hub");
        var second = Ports.Find();
        await first.Services.GetRequiredService<IClusterMembership>().SetTagAsync("draining", "true");
        var urls = $"{first.Urls.Single().Replace("http", "ws")}/rpc, ws://127.0.0.1:{second}/rpc";
        await _company.StartAsync("agent a", rpc => rpc.AddAgent(urls));
        var caller = await StartCallerAsync();

        await CallDuringAsync(caller, async () =>
        {
            // The old connection and the new one overlap.
            await Eventually.True(() => _company.Agents == 2);
            var other = await StartWebAsync("member other", second, $"Cluster:Seeds={_company.Address}");

            // Its only seed is about to stop. A deployment would wait for the readiness probe.
            await Eventually.True(() => other.Services.GetRequiredService<IClusterMembership>().Members.Length == 3);
            await Eventually.Soon(first.StopAsync());
            await Eventually.True(() => other.Services.GetRequiredService<AgentHub>().Agents.Count > 0);
        });
    }

    [Fact]
    public async Task Certificate_OfAnAgentIsRenewed_OperatorsSeeTheNewExpiryAndNoCallFails()
    {
        await _company.StartHubAsync();
        await _company.StartAsync("agent a", rpc => rpc.AddAgent($"{_company.Address}"));
        var caller = await StartCallerAsync();
        var updates = _company.Hub.GetRequiredService<IAdminService>().WatchAsync(new() { Follow = true, Agents = true });

        using var renewed = _company.Authority.IssueAgent(_company.Issue("agent a"), "a", TimeSpan.FromDays(3), overwrite: true);

        var shown = updates.AnyAsync(u => u.Agents?.Changed is [var agent] && agent.CertificateExpires == renewed.NotAfter).AsTask();
        await CallDuringAsync(caller, () => Eventually.Soon(shown));
        Assert.True(await shown);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("revoked")]
    [InlineData("expired")]
    public async Task Agent_WhoseCertificateLapses_IsMissingForThatReasonUntilItHasANewOne(string lapse)
    {
        await _company.StartHubAsync();
        Issue(lapse == "expired" ? TimeSpan.FromSeconds(10) : null);
        await _company.StartAsync("agent a", rpc => rpc.AddAgent($"{_company.Address}"));
        await AgentTrustTests.CallAsync(_company.Hub);
        if (lapse == "revoked")
        {
            _company.Revoke("a", at: "member hub");
        }

        Assert.EndsWith(lapse, Assert.Single(AgentProblems.Describe(await WaitAsync(static v => v.AwayAgents is [_]))));

        Issue(validity: null);
        Assert.Empty(AgentProblems.Describe(await WaitAsync(static v => v.AwayAgents is [])));

        void Issue(TimeSpan? validity) =>
            _company.Authority.IssueAgent(_company.Issue("agent a"), "a", validity, overwrite: true).Dispose();

        Task<ClusterView> WaitAsync(Func<ClusterView, bool> condition)
        {
            var view = ClusterView.Empty;
            var updates = _company.Hub.GetRequiredService<IAdminService>().WatchAsync(new() { Follow = true, Agents = true });
            return Eventually.Soon(updates.Select(update => view = view.Apply(update)).FirstAsync(condition).AsTask());
        }
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Certificates_OfAgentAndCallerExpireAfterARenewal_NoCallFails()
    {
        await _company.StartHubAsync();
        var expired = Task.Delay(TimeSpan.FromSeconds(33));
        Issue(TimeSpan.FromSeconds(30));
        await _company.StartAsync("agent a", rpc => rpc.AddAgent($"{_company.Address}"));
        var caller = await StartCallerAsync();

        Issue(validity: null);
        await CallDuringAsync(caller, () => expired);

        void Issue(TimeSpan? validity)
        {
            _company.Authority.IssueAgent(_company.Issue("agent a"), "a", validity, overwrite: true).Dispose();
            _company.Authority.IssueMember(_company.Issue("member web"), "web", null, validity, overwrite: true).Dispose();
        }
    }

    private static async Task CallDuringAsync(IMirror client, Func<Task> act)
    {
        var acting = act();
        await Task.WhenAll(Enumerable.Range(1, 4).Select(async lane =>
        {
            while (!acting.IsCompleted)
            {
                await client.WaitAsync(20 * lane);
            }
        }).Append(acting));
        Assert.Equal("web/web", await client.DescribeCallerAsync());
    }

    private async Task<IMirror> StartCallerAsync()
    {
        var host = await _company.StartAsync(
            "member web", static rpc => rpc.AddCluster().Services.AddRpcClient<IMirror>("agents:"), $"Cluster:Seeds={_company.Address}");
        await AgentTrustTests.CallAsync(host.Services);
        return host.Services.GetRequiredService<IMirror>();
    }

    private async Task<WebApplication> StartWebAsync(string who, int port = 0, params string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Production });
        builder.Logging.ClearProviders();
        _company.Configure(builder, who, settings).AcceptAgents();
        var app = builder.Build();
        app.Urls.Add($"http://127.0.0.1:{port}");
        app.MapRpcNetWebSocket("/rpc", maxConnectionAge: TimeSpan.FromSeconds(2));
        await _company.StartAsync(app);
        return app;
    }
}
