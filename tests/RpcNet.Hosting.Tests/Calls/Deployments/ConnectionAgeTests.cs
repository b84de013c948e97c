using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A connection's maximum age moves new calls, and costs none of them an attempt.</summary>
[Tier(Tier.CI)]
public sealed class ConnectionAgeTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task Calls_WhileConnectionsGetTooOld_RunOnceAndSucceed(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1, static w => w.Before = static b => b.Configuration["RpcNet:Server:MaxConnectionAge"] = "2s");
        var connections = new ConcurrentDictionary<object, bool>();
        d.OnJob = async (_, _, _) => connections[((ServerCall)((ServerCallContext)Context).Call).Peer] = true;
        var client = d.Client(kind, static o => o.Retries.MaxAttempts = 1);
        var running = await d.BeginAsync(client, new Job(JobKind.Converse, Milliseconds: 9000));

        // Some are sent while GOAWAY is on its way.
        var outcomes = await d.OfferAsync(2100, milliseconds: 3, i => client.RunAsync(new Job(JobKinds[i % JobKinds.Length], Milliseconds: 20)));

        Assert.Equal([d.Workers[0].Name], outcomes.Concat(await d.FinishAsync(running)).Distinct());
        Assert.Equal(2101, d.Runs.Count);
        Assert.InRange(connections.Count, 4, 5);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Calls_ThatWaitInLineForManyAges_RunOnceAndSucceed(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1, static w => w.Before = static b =>
        {
            b.Configuration["RpcNet:Server:MaxConnectionAge"] = "2s";
            b.Services.Configure<RpcNetOptions>(static o => o.Server.MaxCallsPerConnection = 4);
        });

        // Each handshake loses a packet.
        d.Front.Transport.ConnectDelay = token => Task.Delay(TimeSpan.FromSeconds(1.2), d.Cluster.Time, token);
        var client = d.Client(kind);

        var outcomes = await d.OfferAsync(80, milliseconds: 1, i => client.RunAsync(new Job(JobKinds[i % JobKinds.Length], Milliseconds: 1100)));

        Assert.Equal([d.Workers[0].Name], outcomes.Distinct());
        Assert.Equal(80, d.Runs.Count);
    }
}
