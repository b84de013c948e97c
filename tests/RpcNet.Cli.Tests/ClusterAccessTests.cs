using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Cli.Tests;

/// <summary>Who may watch and control a cluster in Production: a certificate that may call isn't enough.</summary>
public sealed class ClusterAccessTests : IAsyncLifetime
{
    private readonly Tool _tool = new();
    private readonly List<ServerHost> _hosts = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _tool.CertsAsync("init", "--cluster", "orders");
        await IssueAsync("director");
        await IssueAsync("worker");
        await IssueAsync("web", "--client");
        await IssueAsync("other", "--client");
        await IssueAsync("alice", "--operator");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.DisposeAsync();
        }

        _tool.Dispose();
    }

    [Theory(Timeout = 60_000)]
    [InlineData("alice")]
    [InlineData("worker")]
    public async Task OperatorsAndMembers_WatchAndControlTheCluster(string who)
    {
        var address = await StartClusterAsync();
        Assert.Equal(0, (await RunAsync(who, "members", "--cluster", address)).Code);

        // The director passes it on to the worker.
        Assert.Equal(0, (await RunAsync(who, "drain", "worker", "--cluster", address)).Code);
        var events = await RunAsync(who, "events", "--cluster", address);
        Assert.Contains($"worker was drained by {who} at 127.0.0.1", events.Output, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Caller_CanNeitherWatchNorControlTheCluster_AndLearnsWhatIsMissing()
    {
        var address = await StartClusterAsync();
        string[][] commands =
        [
            ["members"], ["top", "--once"], ["calls"], ["events"],
            ["drain", "worker"], ["evict", "worker"], ["tag", "worker", "role=none"], ["cancel", "worker", "1"],
        ];
        foreach (var arguments in commands)
        {
            var refused = await RunAsync("web", [.. arguments, "--cluster", address]);
            Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, refused.Code);
            Assert.Contains("rpcnet certs issue NAME --operator", refused.Errors, StringComparison.Ordinal);
        }

        Assert.Equal("worker", _hosts[1].Services.GetRequiredService<IClusterMembership>().Local.GetTag("role"));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("web")]
    [InlineData("alice")]
    public async Task WhatMembersAskEachOther_IsForMembersOnly(string who)
    {
        await StartClusterAsync();
        await using var connection = await ServerConnection.OpenAsync(
            _hosts[1].Address, new ConnectionSettings { Certificates = _tool.PathOf($"{who}/certs") }, new ToolConsole(), Token);
        var service = connection.Channel.CreateClient<IMemberService>();
        var action = new MemberAction { Kind = MemberActionKind.Evict, By = "the director" };
        Assert.Equal(RpcStatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcFaultException>(async () => await service.ApplyAsync(action, Token))).Status);
        Assert.Equal(RpcStatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcFaultException>(async () => await service.ReportAsync(new ReportRequest(), Token))).Status);
    }

    [Fact(Timeout = 60_000)]
    public async Task Settings_CanLetCallersWatchOnly()
    {
        var address = await StartClusterAsync(("Authorization:Methods:rpcnet.Admin/Watch", "Support"));
        foreach (var who in (string[])["web", "alice", "worker"])
        {
            Assert.Equal(0, (await RunAsync(who, "members", "--cluster", address)).Code);
        }

        Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, (await RunAsync("other", "members", "--cluster", address)).Code);
        Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, (await RunAsync("web", "drain", "worker", "--cluster", address)).Code);
        Assert.Equal(0, (await RunAsync("web", "calls", "--cluster", address)).Code);
        Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, (await RunAsync("web", "cancel", "worker", "1", "--cluster", address)).Code);
    }

    [Theory(Timeout = 60_000)]
    [InlineData("Authorization:AllowAnonymous", "true")]
    [InlineData("Authorization:Methods:*", "Anonymous")]
    [InlineData("Authorization:Methods:rpcnet.*", "Anonymous")]
    public async Task Settings_ForOtherServices_DoNotOpenTheCluster(string key, string value)
    {
        var address = await StartClusterAsync((key, value));
        var refused = await Tool.RunAsync("members", "--ca", _tool.PathOf("web/certs/ca.crt"), "--cluster", address);
        Assert.Equal(64 + (int)RpcStatusCode.Unauthenticated, refused.Code);
        Assert.Contains("rpcnet certs issue NAME --operator", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, (await RunAsync("web", "members", "--cluster", address)).Code);
    }

    [Fact(Timeout = 60_000)]
    public async Task Cluster_ThatAnyoneCanJoin_IsControlledByOperatorsOnly()
    {
        var address = await StartClusterAsync(("Certificates:Cluster:AllowAnonymous", "true"));
        Assert.Equal(0, (await RunAsync("alice", "members", "--cluster", address)).Code);
        Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, (await RunAsync("web", "members", "--cluster", address)).Code);
        Assert.Equal(64 + (int)RpcStatusCode.PermissionDenied, (await RunAsync("worker", "members", "--cluster", address)).Code);
    }

    [Fact(Timeout = 60_000)]
    public async Task Development_AdmitsTheProcessesOfThisUserOnly()
    {
        await using var member = await ServerHost.StartAsync(static services => services.AddRpcNet().AddCluster());
        Assert.Equal(0, (await Tool.RunAsync("members", "--cluster", member.Address)).Code);

        var folder = DevelopmentCertificates.DirectoryFor(configured: null, root: "", DevelopmentCertificates.GetUserFolder());
        var refused = await Tool.RunAsync("members", "--ca", Path.Combine(folder, "dev-ca.pem"), "--cluster", member.Address);
        Assert.Equal(64 + (int)RpcStatusCode.Unauthenticated, refused.Code);
    }

    [Fact(Timeout = 60_000)]
    public async Task MemberWithoutTheService_IsShownWithWhatGossipTells()
    {
        var address = await StartClusterAsync();
        await IssueAsync("old");
        await StartAsync("old", static services =>
        {
            var served = RpcNetRegistration.Find(services)!.Server.Services;
            served.RemoveAt(served.Count - 1);
        });
        await _hosts[0].Services.GetRequiredService<IClusterMembership>().WaitForAsync(static m => m.Length == 3, Token);
        var members = await RunAsync("alice", "members", "--cluster", address);
        Assert.Equal(0, members.Code);
        Assert.Matches(@"(?m)^old\s+alive\s", members.Output);
        Assert.Contains("old tells only a part: it has no admin service", members.Output, StringComparison.Ordinal);

        var drained = await RunAsync("alice", "drain", "old", "--cluster", address);
        Assert.Equal(64 + (int)RpcStatusCode.Unimplemented, drained.Code);
        Assert.Contains("didn't do it: it has no admin service", drained.Errors, StringComparison.Ordinal);

        var asked = await RunAsync("alice", "members", "--cluster", _hosts[2].Address);
        Assert.Contains("Ask another member with --cluster.", asked.Errors, StringComparison.Ordinal);
    }

    private async Task<string> StartClusterAsync(params (string Key, string Value)[] settings)
    {
        await StartAsync("director", settings: settings);
        await StartAsync("worker", settings: settings);
        await _hosts[0].Services.GetRequiredService<IClusterMembership>().WaitForAsync(static m => m.Length == 2, Token);
        await Eventually.True(() => _hosts[0].Services.GetRequiredService<WorkerRegistry>().Count == 1, "the director knows the worker");
        return _hosts[0].Address;
    }

    private async Task StartAsync(string name, Action<IServiceCollection>? configure = null, params (string Key, string Value)[] settings) =>
        _hosts.Add(await ServerHost.StartAsync(
            services =>
            {
                services.AddAuthorizationCore(static o => o.AddPolicy("Support", static p => p.RequireClaim(ClaimTypes.Name, "web")));
                services.AddRpcNet().AddCluster(o =>
                {
                    o.Tags["role"] = name;
                    _hosts.ForEach(h => o.Seeds.Add(h.Address));
                });
                configure?.Invoke(services);
            },
            _tool.PathOf($"{name}/certs"),
            settings));

    private async Task IssueAsync(string name, params string[] options) =>
        Assert.Equal(0, (await _tool.CertsAsync(["issue", name, "-o", _tool.PathOf($"{name}/certs"), .. options])).Code);

    private Task<ToolResult> RunAsync(string who, params string[] arguments) => Tool.RunAsync([.. arguments, "--certs", _tool.PathOf($"{who}/certs")]);
}
