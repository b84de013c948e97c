using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Singletons;
using RpcNet.Cluster.Tests.Coordination.Support;

namespace RpcNet.Cluster.Tests.Coordination.Scale;

public sealed class MetricsTests : IAsyncDisposable
{
    private readonly string _name = $"{Guid.NewGuid():N}";
    private readonly Members _members = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<string, long> _values = new();

    public MetricsTests()
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name.Split('.') is ["rpcnet", "lease" or "topic", _])
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags.ToArray()));
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags.ToArray()));
        _listener.Start();
    }

    [Fact]
    public async Task Lease_TakenAndLost_IsMeasured()
    {
        var store = new MemoryLeaseStore();
        await _members.AddAsync((_, rpc) => rpc.AddClusterSingleton<Idle>(o => o.Name = _name).Services
            .AddSingleton(p => store.Connect("a", p.GetRequiredService<TimeProvider>())));
        await _members.AdvanceAsync(1);
        _listener.RecordObservableInstruments();
        Assert.Equal(new Dictionary<string, long> { ["a held"] = 1, ["a acquisitions"] = 1 }, _values);

        store.OutageOf = static _ => Outage.Refuses;
        await _members.AdvanceAsync(8);
        _listener.RecordObservableInstruments();

        Assert.Equal((0, 1), (_values["a held"], _values["a losses"]));
        Assert.True(_values["a errors"] > 1);
    }

    [Fact]
    public async Task MessagesAndGaps_AreCounted()
    {
        await _members.AddAsync((_, rpc) => Listener<string>.AddTo(rpc.AddClusterTopic<string>(_name)));
        await _members.AddAsync((_, rpc) => rpc.AddClusterTopic<string>(_name));
        await _members.RunAsync(() => _members.Get<IClusterTopic<string>>("b").PublishAsync("tea"));
        await _members.AdvanceAsync(2);

        await _members.Cluster.KillAsync("b");
        await _members.AdvanceUntilAsync(() => _members.Get<Listener<string>>("a").Gaps == 1, 10);

        Assert.Equal(new Dictionary<string, long> { ["b published"] = 1, ["a received"] = 1, ["a gaps"] = 1 }, _values);
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _members.DisposeAsync();
    }

    private void Add(Instrument instrument, long value, KeyValuePair<string, object?>[] tags)
    {
        if (tags is [{ Key: "rpcnet.node", Value: var node }, { Value: string name }] && name == _name)
        {
            _values.AddOrUpdate($"{node} {instrument.Name.Split('.')[^1]}", value, (_, sum) => instrument.IsObservable ? value : sum + value);
        }
    }
}
