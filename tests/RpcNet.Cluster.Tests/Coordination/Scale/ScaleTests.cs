using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Coordination.Scale;

/// <summary>Counts connections and streams in virtual time. The output has the figures of design/internals/membership.md.</summary>
[Tier(Tier.CI)]
public sealed class ScaleTests(ITestOutputHelper output) : IAsyncDisposable
{
    private readonly Members _members = new();
    private readonly ConcurrentQueue<ITransportConnection> _connections = new();
    private readonly ConcurrentQueue<double> _streams = new();

    public static TheoryData<int> Sizes => TestRun.IsNightly ? [30, 60, 100] : [30];

    private string? Holder => _members.Running.SingleOrDefault(m => _members.Get<IClusterMembership>(m).Local.HasTag("singleton", "Idle"));

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task Topic_NeedsAboutOneConnectionForEachPair(int size)
    {
        var began = _members.Cluster.Time.GetTimestamp();
        await StartAsync(size, static rpc => Listener<string>.AddTo(rpc.AddClusterTopic<string>()));
        var listeners = _members.Running.Select(_members.Get<Listener<string>>).ToList();
        foreach (var listener in listeners)
        {
            await _members.RunAsync(() => listener.Topic.PublishAsync("hello"));
        }

        // The start takes time too, in which gossip opens connections.
        await _members.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10) - _members.Cluster.Time.GetElapsedTime(began));

        var pairs = size * (size - 1) / 2;
        output.WriteLine($"{size} members, {pairs} pairs: {_connections.Count} connections opened in 10 s");
        Assert.All(listeners, listener => Assert.Equal((size, 0), (listener.Messages.Count, listener.Gaps)));
        Assert.InRange(_connections.Count, pairs, 1.5 * pairs);
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task Singleton_NeedsStreamsInProportionToTheMembers(int size)
    {
        await StartAsync(size, static rpc => rpc.AddClusterSingleton<Idle>());
        await _members.AdvanceUntilAsync(() => Holder is not null, 12);
        var atStart = _streams.Count / _members.Now;
        await _members.AdvanceAsync(4);
        var first = Holder!;
        _streams.Clear();

        await _members.DrainAsync(first);
        await _members.AdvanceUntilAsync(() => Holder is { } next && next != first, 1);

        output.WriteLine($"{size} members: {atStart:0} streams a second at the start, {_streams.Count} for a handover");
        Assert.InRange(atStart, 1, 6 * size);
        Assert.InRange(_streams.Count, 1, 6 * size);
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    private Task StartAsync(int size, Action<IRpcNetBuilder> configure)
    {
        var options = new RpcTestNodeOptions { ConfigureServices = Count };
        for (var i = 0; i < size; i++)
        {
            _members.Cluster.Add($"m{i}", builder => configure(builder.Services.AddRpcNet()), options);
        }

        return _members.Cluster.StartAsync();
    }

    private void Count(IServiceCollection services)
    {
        var inner = (ITransport)services.Last(static d => d.ServiceType == typeof(ITransport)).ImplementationInstance!;
        services.AddSingleton<ITransport>(new CountingTransport(inner, _connections, () => _streams.Enqueue(_members.Now)));
    }
}
