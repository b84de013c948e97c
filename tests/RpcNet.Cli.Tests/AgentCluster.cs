using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;

namespace RpcNet.Cli.Tests;

/// <summary>A cluster in Production: the member "hub" holds the agent "office-1", and the tool asks the member "front".</summary>
public sealed class AgentCluster : IAsyncLifetime
{
    private readonly Tool _tool = new();
    private ServerHost _hub = null!;
    private ServerHost _agent = null!;

    internal ServerHost Front { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await _tool.CertsAsync("init", "--cluster", "orders");
        await IssueAsync("alice", "--operator");
        await IssueAsync("web", "--client");
        _hub = await ServerHost.StartAsync(static s => s.AddRpcNet().AcceptAgents(static o => o.AllowedTags["*"] = "gpu"), await IssueAsync("hub"));
        Front = await ServerHost.StartAsync(s => s.AddRpcNet().AddCluster(o => o.Seeds.Add(_hub.Address)), await IssueAsync("front"));
        await Eventually.True(() => Front.Services.GetRequiredService<IClusterMembership>().Members.Length == 2, "front has joined");
        _agent = await StartAgentAsync("office-1");
    }

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        await Front.DisposeAsync();
        await _hub.DisposeAsync();
        _tool.Dispose();
    }

    /// <summary>Starts an agent, and waits until its member lists it.</summary>
    internal static async Task<ServerHost> StartAgentAsync(ServerHost hub, string name, string? certificates)
    {
        var agent = await ServerHost.StartAsync(
            s => s.AddRpcNet().AddService<IEcho, Echo>().AddAgent(hub.Address, static a => a.Tags["gpu"] = "a\u202Eb"),
            certificates,
            ("Listen:Address", null!),
            ("Agent:Name", name));
        await using var channel = hub.Services.GetRequiredService<Hosting.IRpcChannelFactory>().Create($"agents:name={name}");
        await channel.CreateClient<IEcho>().WithCallOptions(new RpcCallOptions { WaitForReady = true })
            .EchoAsync("", TestContext.Current.CancellationToken);
        return agent;
    }

    internal async Task<ServerHost> StartAgentAsync(string name) => await StartAgentAsync(_hub, name, await IssueAsync(name, "--agent"));

    internal string[] OptionsOf(string who) => ["--cluster", Front.Address, "--certs", _tool.PathOf(who)];

    private async Task<string> IssueAsync(string name, params string[] options)
    {
        Assert.Equal(0, (await _tool.CertsAsync(["issue", name, "-o", _tool.PathOf(name), .. options])).Code);
        return _tool.PathOf(name);
    }

    private sealed class Echo(IRpcContextAccessor calls) : IEcho
    {
        public ValueTask<string> EchoAsync(string text, CancellationToken cancellationToken) =>
            new($"{calls.Context!.PeerCertificate?.Subject} says {text}");
    }
}
