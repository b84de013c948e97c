using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Telemetry;
using RpcNet.Server;
using RpcNet.Server.Internal;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Admin;

/// <summary>What watchers and metrics say about refusals, queues and lost roles, in virtual time.</summary>
[Collection(typeof(OwnListeners))]
public sealed class LoadViewTests : IAsyncDisposable
{
    private const string Ask = "test.v1.Traced/Ask";
    private static readonly string[] Kinds = ["unary", "large", "download", "upload", "converse"];

    private readonly RpcTestCluster _cluster = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<(string Name, double Value, string? Method, bool IsRefused)> _measured = [];
    private string? _refuser;
    private TaskCompletionSource<string>? _job;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory(Timeout = 30_000)]
    [InlineData("admission")]
    [InlineData("filter")]
    [InlineData("handler")]
    public async Task Refusals_AreCountedOnceByMethod_AndAreNoLatency(string refuser)
    {
        _refuser = refuser;
        await StartAsync("a");
        var served = _cluster["a"].Services.GetRequiredService<CallMeter>();
        var made = _cluster["front"].Services.GetRequiredService<CallMeter>();
        Server("a").Gate.MaxConcurrentCalls = refuser == "admission" ? 0 : 100;

        // The handlers that read items have begun to work before they throw.
        var kinds = refuser == "handler" ? Kinds[..3] : Kinds;
        foreach (var kind in kinds)
        {
            await Assert.ThrowsAsync<RpcFaultException>(() => CallAsync("front", kind));
        }

        Assert.All([served.Read("a", isRecent: true), made.ReadOwn("front", isRecent: true)], rows =>
        {
            Assert.Equal(kinds.Length, rows.Sum(static r => r.Refused));
            Assert.Empty(rows.SelectMany(static r => r.Durations));
        });
        Assert.Equal([1, 1], Read("rpcnet.server.refused_calls"));
        Assert.Empty(Read("rpc.server.call.duration"));
        Assert.Equal(kinds.Length, _measured.Count(static m => m is { Name: "rpc.client.call.duration", IsRefused: true }));

        Server("a").Gate.MaxConcurrentCalls = 100;
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(31), Token);
        Assert.Equal(
            [$"a has no room for more calls of {Ask}", $"a has room for {Ask} again, after it refused 2 calls"],
            EventsOf(await WatchAsync()));
    }

    [Fact(Timeout = 30_000)]
    public async Task Overload_ShowsWithWhatWaits_UntilItEnds()
    {
        await StartAsync("a", "b");
        Load("a").OwnSlots = 2;
        Load("b").OwnSlots = 2;
        Load("a").AddWaiting(3);
        Load("b").AddWaiting(2);
        Load("a").IsOverloaded = true;
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(31), Token);
        var view = await WatchAsync();
        Assert.Equal([$"{Ask} is overloaded at a"], new ClusterSummary(view).Problems);
        Assert.True(new ClusterSummary(view).Capacity is [{ Waiting: 5, Slots: 4 }]);
        Assert.Equal([$"a is overloaded with calls of {Ask} (3 waiting)"], EventsOf(view));

        _listener.RecordObservableInstruments();
        Assert.Equal([1], Read("rpcnet.server.method.overloaded"));
        Assert.Equal([4], Read("rpcnet.server.method.slots"));
        Assert.DoesNotContain(_measured, static m => m.Method == "rpcnet.Member/Report");

        Load("a").IsOverloaded = false;
        Assert.Empty(new ClusterSummary(await WatchAsync()).Problems);
    }

    [Theory(Timeout = 30_000)]
    [InlineData("front", "cluster:role=heavy", true)]
    [InlineData("front", "cluster:gpu=a", true)]
    [InlineData("outside", "director:front:61000?role=heavy", true)]
    [InlineData("front", "cluster:role in (heavy,director)", false)]
    [InlineData("front", "cluster:role=director", false)]
    public async Task Role_WhoseMembersHaveGone_NeedsActionIfSomebodyCallsIt(string caller, string target, bool needsAction)
    {
        AddMember("front", "director", caller == "front" ? target : null);
        AddMember("a", "heavy");
        AddMember("b", "heavy");
        _cluster.Add("outside", b => b.Services.AddRpcClient<ITraced>(caller == "outside" ? target : "front:61000"));
        await _cluster.StartAsync();
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(3), Token);
        await CallAsync(caller, "unary");
        await _cluster.StopAsync("a");
        await _cluster.StopAsync("b");
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(3), Token);
        Assert.Equal(needsAction ? ["No member with the role heavy is left"] : [], new ClusterSummary(await WatchAsync()).Problems);
    }

    [Fact(Timeout = 30_000)]
    public async Task Calls_ThatWaitForASlot_AreNoRefusals()
    {
        _job = new TaskCompletionSource<string>();
        await StartAsync("a", "b");
        var calls = Task.WhenAll(Enumerable.Range(0, 8).Select(_ => CallAsync("front", "unary")));
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);
        var view = await WatchAsync();
        _job.SetResult("");
        await _cluster.AdvanceUntilAsync(calls, TimeSpan.FromSeconds(5), Token);
        Assert.Empty(Read("rpcnet.server.refused_calls"));
        Assert.Empty(EventsOf(view));
        Assert.Equal(6, Assert.Single(new ClusterSummary(view).Capacity).Waiting);
    }

    private static IEnumerable<string> EventsOf(ClusterView view) =>
        view.Last.Events.Select(static e => e.Text).Where(static t => t.Contains(Ask, StringComparison.Ordinal));

    private static RpcFaultException CreateRefusal() => new(RpcStatusCode.ResourceExhausted, "Full.") { MayHaveExecuted = false };

    private RpcServer Server(string node) => _cluster[node].Services.GetRequiredService<RpcServer>();

    private MethodLoad Load(string node) => Server(node).Services.Methods.Single(static m => m.Descriptor.FullName == Ask).Load;

    private IEnumerable<double> Read(string name) => _measured.Where(m => m.Name == name && m.Method == Ask).Select(static m => m.Value);

    private Task<string> CallAsync(string node, string kind) =>
        _cluster.RunAsync(() => Traced.CallAsync(_cluster[node].Services.GetRequiredService<ITraced>(), kind).AsTask());

    private Task<ClusterView> WatchAsync() => _cluster.RunAsync(async () => ClusterView.Empty.Apply(
        await _cluster["front"].Services.GetRequiredService<IAdminService>().WatchAsync(new() { Events = true }, Token).FirstAsync(Token)));

    private async Task StartAsync(params string[] workers)
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == "RpcNet")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.Start();
        AddMember("front", "director", "cluster:role=heavy");
        Array.ForEach(workers, name => AddMember(name, "heavy"));
        await _cluster.StartAsync();
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(3), Token);
    }

    private void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var all = tags.ToArray().ToDictionary();
        _measured.Enqueue((instrument.Name, value, all.GetValueOrDefault("rpc.method") as string, all.ContainsKey("rpcnet.refused")));
    }

    private void AddMember(string name, string role, string? target = null) => _cluster.Add(name, builder =>
    {
        if (_job is not null)
        {
            builder.Configuration[$"RpcNet:Server:ConcurrencyLimits:{Ask}:MaxCalls"] = "1";
        }

        builder.Services.AddRpcNet()
            .AddService<ITraced>(new Traced(_ => _refuser == "handler" ? throw CreateRefusal() : new(_job?.Task ?? Task.FromResult(""))))
            .AddFilter((context, next) => _refuser == "filter" ? throw CreateRefusal() : next(context))
            .AddCluster(o =>
            {
                o.NodeId = name;
                o.Tags["role"] = role;
                o.Tags["gpu"] = name;
            })
            .AddDirector();
        if (target is not null)
        {
            builder.Services.AddRpcClient<ITraced>(target).Configure(o => o.Retries.MaxAttempts = _refuser is null ? 4 : 1);
        }
    });
}
