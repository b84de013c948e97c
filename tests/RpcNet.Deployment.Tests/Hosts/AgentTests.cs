using System.Net.Sockets;
using RpcNet.Deployment.Tests.Hosts.Bed;
using RpcNet.Hosting;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>A cluster whose worker is an agent in an office whose router lets nothing in.</summary>
[Tier(Tier.CI)]
public sealed class AgentTests
{
    private const string Hubs = "10.42.0.1:61000,10.42.0.2:61000";
    private const string Accepted = "Accepted the agent worker-1 from 10.42.0.254";

    [Theory]
    [InlineData("quic")]
    [TierData(Tier.Nightly, "tcp")]
    public async Task Tasks_TheMemberOfAWorkerBehindNatIsKilled_GoOn(string protocol)
    {
        await Requirements.CheckAsync();
        var name = $"{NetworkNamespace.OwnPrefix}nat{protocol}";
        var folder = Path.Combine(Requirements.Folder, name);
        using var authority = ClusterAuthority.Create(Path.Combine(folder, "ca"), "office");
        await using var network = await HostNetwork.CreateAsync($"{name}-", IpVersions.V4);
        var office = await network.AddAsync("worker-1", 9);
        await network.HideAsync(office, dropsUdp: protocol == "tcp");
        await using var first = Start(await network.AddAsync("a", 1), "hub");
        await using var second = Start(await network.AddAsync("b", 2), "hub");
        await using var client = Start(await network.AddAsync("client", 3), "caller");
        await using var worker = Start(office, "agent");
        await AssertClosedAsync(office, first.Host);

        // While the cluster forms, a member without the quorum asks the worker to move.
        await WaitAsync(worker, () => LastStay() is var stay && !stay.Contains("asked to move") && stay.AsSpan().Count("Processing") >= 3);
        var (holder, other) = LastStay().StartsWith($"{first.Host.Address}", StringComparison.Ordinal) ? (first, second) : (second, first);
        var failures = Count(client, "No worker");

        await holder.KillAsync();
        var completed = Count(client, "completed by");
        await WaitAsync(client, () => Count(client, "completed by") >= completed + 3);

        Assert.True(Count(client, "No worker") == failures, client.Log);
        Assert.Contains(Accepted, other.Log, StringComparison.Ordinal);
        Assert.Contains("has lost its connection", worker.Log, StringComparison.Ordinal);
        Assert.True(protocol == "quic" || Count(worker, "(quic)") == 0, worker.Log);

        string LastStay() => worker.Log.Split("through the member at ")[^1];

        Pod Start(NetworkHost host, string role) => StartDaemon(host, role, Hubs, folder, authority);
    }

    [Fact]
    public async Task Worker_ThatReachesItsMemberThroughAService_UsesTcp()
    {
        await Requirements.CheckAsync();
        var name = $"{NetworkNamespace.OwnPrefix}service";
        var folder = Path.Combine(Requirements.Folder, name);
        using var authority = ClusterAuthority.Create(Path.Combine(folder, "ca"), "office");
        await using var network = await HostNetwork.CreateAsync($"{name}-", IpVersions.V4);
        await using var hub = StartDaemon(await network.AddAsync("a", 1), "hub", "10.42.0.1:61000", folder, authority);
        await network.TranslateAsync("10.96.0.1", hub.Host);

        await using var worker = StartDaemon(await network.AddAsync("worker-1", 9), "agent", "10.96.0.1:61000", folder, authority);

        await WaitAsync(worker, () => Count(worker, "through the member at ") > 0);
        Assert.True(Count(worker, "(tcp)") > 0 && Count(worker, "(quic)") == 0, worker.Log);
    }

    private static Pod StartDaemon(NetworkHost host, string role, string hubs, string folder, ClusterAuthority authority)
    {
        var home = Directory.CreateDirectory(Path.Combine(folder, host.Name, "etc")).Parent!.FullName;
        File.WriteAllText(Path.Combine(home, "etc", "hosts"), $"127.0.0.1 localhost\n{host.Address} {host.Name}\n");
        (role == "agent" ? authority.IssueAgent(home, host.Name) : authority.IssueMember(home, host.Name)).Dispose();
        return Pod.Start(host, Repository.Executable(Repository.Assets, "RpcNet.Daemon"), home, new Dictionary<string, string>
        {
            ["DOTNET_ENVIRONMENT"] = "Production",
            ["ROLE"] = role,
            ["RpcNet__Cluster__ClusterName"] = "office",
            ["RpcNet__Certificates__Directory"] = home,
            ["RpcNet__Listen__Address"] = $"{host.Address}:61000",
            [role == "agent" ? "Hubs" : "RpcNet__Cluster__Seeds"] = hubs,
        });
    }

    private static int Count(Pod pod, string text) => pod.Log.AsSpan().Count(text);

    private static Task WaitAsync(Pod pod, Func<bool> isDone) =>
        Eventually.NothingMissing(async () => isDone() ? null : pod.Log, TimeSpan.FromMinutes(2));

    /// <summary>A host that could be reached would refuse the connection.</summary>
    private static async Task AssertClosedAsync(NetworkHost office, NetworkHost outside)
    {
        using var socket = outside.Namespace.CreateSocket(AddressFamily.InterNetwork);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => socket.ConnectAsync(office.Address, 61000, limit.Token).AsTask());
    }
}
