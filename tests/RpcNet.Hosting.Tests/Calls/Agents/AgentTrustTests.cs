using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Descriptions;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Agents;

public sealed class AgentTrustTests : IAsyncDisposable
{
    private const string Office = "agent office-1";

    private static readonly RpcCallOptions Patient = new() { WaitForReady = true, Timeout = TimeSpan.FromSeconds(30) };

    private readonly Company _company = new();

    public ValueTask DisposeAsync() => _company.DisposeAsync();

    [Theory]
    [InlineData("Auto")]
    [InlineData("Tcp")]
    public async Task Agent_CalledThroughAnotherMember_SeesTheRealCallerAndIsNoMember(string engine)
    {
        await _company.StartHubAsync();
        var agent = await _company.StartAsync(
            Office, rpc => rpc.AcceptForwardedUsers().AddAgent($"localhost:{_company.Address.Port}"), $"Transport:Engine={engine}");
        var caller = await _company.StartAsync(
            "member web", static rpc => rpc.AddCluster().Services.AddRpcClient<IMirror>("agents:name=office-1"),
            $"Cluster:Seeds={_company.Address}");

        Assert.Equal("web/web", await CallAsync(caller.Services));
        Assert.Equal("hub/hub", await CallAsync(_company.Hub));
        Assert.Null(agent.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint);
        Assert.Equal(["hub", "web"], _company.Hub.GetRequiredService<IClusterMembership>().Members.Select(static m => m.Name));
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(agent)).Status);
        var health = await caller.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal("1 of 1 workers take calls", health.Entries["rpcnet-workers"].Description);
    }

    [Fact]
    public async Task Certificate_OfEachKind_OpensOnlyItsOwnDoor()
    {
        await _company.StartHubAsync();
        string?[] kinds = [Office, "agent office-2", "member office-1", "client office-1", "operator office-1", "stranger office-1", null];
        foreach (var who in kinds)
        {
            var raw = _company.Connect(who);
            Assert.Equal((who, who == Office), (who, await RawAgent.TryAsync(raw.RegisterAsync("office-1")) == "accepted"));
            foreach (var request in new[] { HubRequest.Watch, HubRequest.Call })
            {
                var outcome = await RawAgent.TryAsync(raw.CallAsync(request));
                Assert.Equal((who, who is "member office-1" or "operator office-1"), (who, outcome == "accepted"));
            }
        }
    }

    [Fact]
    public async Task Caller_OfAnOldVersion_IsRefusedWithAdvice()
    {
        await _company.StartHubAsync();

        var outcome = await RawAgent.TryAsync(_company.Connect("member web").AskAsync(static writer =>
        {
            writer.Write((byte)HubRequest.Watch);
            writer.Write("");
        }));

        Assert.Contains("it refuses: the caller runs a version of RpcNet before 0.6. Upgrade", outcome, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Compression=None")]
    [InlineData("Certificates:Cluster:TargetHost=localhost")]
    [InlineData("Certificates:Cluster:TrustedCaPath=")]
    public async Task Agent_TriesToGossip_IsRefused(string setting)
    {
        await _company.StartHubAsync(setting.EndsWith('=') ? $"{setting}{_company.Issue(Office)}/ca.crt" : setting);
        await using var gossip = await _company.Hub.GetRequiredService<ITransport>().ConnectAsync(new TransportConnectOptions
        {
            EndPoint = _company.Address,
            ApplicationProtocols = [ClusterProtocol.Alpn],
            Tls = new TlsClientOptions { SelectIdentity = () => _company.Load(Office), ValidateServer = static _ => null },
        });

        Assert.Equal(7, (await Eventually.Soon(gossip.Closed)).ApplicationErrorCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Agent_Calls_ReachesServicesOnlyIfAllowedAndLearnsNothing(bool isAllowed)
    {
        await _company.StartHubAsync($"Authorization:AllowAgents={isAllowed}");
        var channels = (await StartAgentAsync()).Services.GetRequiredService<IRpcChannelFactory>();
        await using var hub = channels.Create($"{_company.Address}");
        await using var director = channels.Create($"director:{_company.Address}");

        var call = await Record.ExceptionAsync(() => hub.CreateClient<IMirror>().DescribeCallerAsync().AsTask());

        Assert.Equal(isAllowed ? null : RpcStatusCode.Unauthenticated, ((RpcFaultException?)call)?.Status);
        Func<Task>[] questions = [async () => await RpcServerDescription.GetAsync(hub), () => director.ConnectAsync().AsTask()];
        foreach (var ask in questions)
        {
            Assert.Contains("isn't authenticated", (await Assert.ThrowsAsync<RpcFaultException>(ask)).Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("", "", "gpu=true customer=acme zone= capacity=9")]
    [InlineData("*=gpu, zone, a", "gpu=true zone=a,b", "capacity=9 CAPACITY=9 name=b NAME=b name:b=x a=\n")]
    [InlineData("office-*=gpu, zone=a", "gpu=1 GPU= zone=a", "zone=b zone=a,b zone= role=worker")]
    [InlineData("office-1=capacity=2, gpu=true", "capacity=2 gpu=True", "capacity=20")]
    [InlineData("office-10=gpu", "", "gpu=true")]
    public async Task Tags_ThatAnAgentClaims_AreDecidedByTheMember(string rule, string allowed, string refused)
    {
        await _company.StartHubAsync(rule == "" ? [] : [$"AcceptedAgents:AllowedTags:{rule}"]);
        var raw = _company.Connect(Office);
        foreach (var tag in $"{allowed} {refused}".Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var outcome = await RawAgent.TryAsync(raw.RegisterAsync("office-1", KeyValuePair.Create(tag.Split('=')[0], tag.Split('=')[1])));
            Assert.Contains(allowed.Split(' ').Contains(tag) ? "accepted" : "the tag", outcome, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Agent_Revoked_LosesItsConnectionAndSaysSo()
    {
        await _company.StartHubAsync();
        var agent = await StartAgentAsync();
        await CallAsync(_company.Hub);

        _company.Revoke("office-1", at: "member hub");

        await Eventually.True(() => _company.Agents == 0);
        await Eventually.True(async () => (await CheckAsync(agent)).Description!.Contains("certificate"), static () => "a refusal");
    }

    [Fact]
    public async Task Agent_WhoseAuthorityIsRemoved_GetsNoMoreCalls()
    {
        var roots = Path.Combine(_company.Issue("member hub"), "ca.crt");
        var own = await File.ReadAllTextAsync(roots);
        await File.AppendAllTextAsync(roots, $"\n{await File.ReadAllTextAsync(Path.Combine(_company.Issue("stranger old"), "ca.crt"))}");
        await _company.StartHubAsync();
        await using var agent = await _company.Connect("stranger old").RegisterAsync("old");
        await Eventually.True(() => _company.Agents == 1);

        await File.WriteAllTextAsync(roots, own);

        await Eventually.True(() => _company.Agents == 0);
    }

    [Fact]
    public async Task Certificate_WithAnAgentsNameAndBothUsages_IsRefusedWithTheReason()
    {
        await _company.StartHubAsync($"Certificates:Cluster:TrustedCaPath={_company.Issue(Office)}/ca.crt");
        _company.IssueByHand("wide a", "spiffe://shop/agent/a", canServe: true);

        var failure = await Assert.ThrowsAsync<RpcNetStartupException>(
            () => _company.StartAsync("wide a", rpc => rpc.AddAgent($"{_company.Address}")));

        Assert.Contains("client authentication only", failure.Message, StringComparison.Ordinal);
        Assert.NotEqual("accepted", await RawAgent.TryAsync(_company.Connect("wide a").RegisterAsync("b")));
    }

    [Fact]
    public async Task Certificate_ThatNamesAnAgentOfAnotherDomain_StaysACaller()
    {
        await _company.StartHubAsync();
        _company.IssueByHand("old bot", "spiffe://example.org/agent/bot", canServe: false);
        var caller = await _company.StartAsync("old bot", rpc => rpc.Services.AddRpcClient<IMirror>($"{_company.Address}"));

        Assert.Equal("bot/", await CallAsync(caller.Services));
    }

    [Fact]
    public async Task Caller_ThatKnowsOfARevocationBeforeTheMember_RefusesTheAgent()
    {
        await _company.StartHubAsync();
        await StartAgentAsync();
        await CallAsync(_company.Hub);
        _company.Revoke("office-1", at: "member web");
        var caller = await _company.StartAsync(
            "member web", static rpc => rpc.AddCluster().Services.AddRpcClient<IMirror>("agents:"), $"Cluster:Seeds={_company.Address}");

        var fault = await Assert.ThrowsAsync<RpcFaultException>(
            () => caller.Services.GetRequiredService<IMirror>().DescribeCallerAsync().AsTask());

        Assert.Contains("revoked", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Agent_DialsAMemberThatAcceptsNone_NamesTheFix()
    {
        await _company.StartAsync("member hub", static rpc => rpc.AddCluster());
        var agent = await StartAgentAsync();

        await Eventually.True(async () => (await CheckAsync(agent)).Description!.Contains("AcceptAgents()"), static () => "the fix");
    }

    [Theory]
    [InlineData(Office, "Agent:Name=other", "that of the agent 'office-1'")]
    [InlineData(Office, "Agent:Tags:Name=other", "reserved")]
    [InlineData(Office, "Agent:Members=", "Agent:Members is missing")]
    [InlineData(Office, "Agent:Members=hub", "Agent:Members")]
    [InlineData("member a", "Compression=None", "--agent")]
    [InlineData("client a", "Compression=None", "--agent")]
    public async Task Agent_WithAWrongSetting_DoesNotStart(string who, string setting, string reason)
    {
        var failure = await Assert.ThrowsAsync<RpcNetStartupException>(
            () => _company.StartAsync(who, static rpc => rpc.AddAgent(), "Agent:Members=127.0.0.1:1", setting));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    internal static async Task<string> CallAsync(IServiceProvider caller) =>
        await caller.GetRequiredService<IMirror>().WithCallOptions(Patient).DescribeCallerAsync();

    private static async Task<HealthReportEntry> CheckAsync(IHost agent) =>
        (await agent.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["rpcnet-agent"];

    private Task<IHost> StartAgentAsync() => _company.StartAsync(Office, rpc => rpc.AddAgent($"{_company.Address}"));
}
