using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;

namespace RpcNet.Hosting.Tests.Telemetry;

/// <summary>OpenTelemetry's RPC conventions: a call has one client span and one duration, however many attempts it makes.</summary>
[Collection(typeof(OwnListeners))]
public sealed class AttemptSpanTests : IAsyncDisposable
{
    private readonly InMemoryNetwork _network = new();
    private readonly List<RpcTestHost> _hosts = [];
    private readonly ConcurrentQueue<int> _called = [];
    private readonly Spans _spans = new();
    private readonly List<Metric> _metrics = [];
    private readonly TracerProvider _tracing;
    private readonly MeterProvider _meters;

    public AttemptSpanTests()
    {
        _tracing = Sdk.CreateTracerProviderBuilder().AddRpcNetInstrumentation().AddProcessor(_spans).Build();
        _meters = Sdk.CreateMeterProviderBuilder().AddRpcNetInstrumentation().AddInMemoryExporter(_metrics).Build();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.DisposeAsync();
        }

        _tracing.Dispose();
        _meters.Dispose();
        _spans.Dispose();
    }

    [Theory(Timeout = 60_000)]
    [InlineData("unary", "rpcnet.attempt.failed")]
    [InlineData("download", "rpcnet.attempt.failed")]
    [InlineData("unary", "rpcnet.attempt.hedged")]
    public async Task Call_SentToTwoServers_HasOneClientSpanOverBoth(string kind, string expectedEvent)
    {
        var isHedged = expectedEvent.EndsWith("hedged", StringComparison.Ordinal);
        for (var i = 0; i < 2; i++)
        {
            await StartAsync(async (server, token) =>
            {
                _called.Enqueue(server);
                if (_called.First() == server)
                {
                    await new TaskCompletionSource().Task.WaitAsync(isHedged ? token : new(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    throw new RpcFaultException(RpcStatusCode.Unavailable, "Ask the other one.");
                }

                return Baggage.GetBaggage("tenant")!;
            });
        }

        var registry = _hosts[0].Services.GetRequiredService<WorkerRegistry>();
        await Eventually.True(() => registry.Workers.Count(static w => w.State == RpcEndpointState.Ready) == 2, "both workers are ready");
        await using var channel = _hosts[0].Services.GetRequiredService<IRpcChannelFactory>()
            .Create("cluster:role=worker", o => o.Retries.HedgingDelay = isHedged ? TimeSpan.FromMilliseconds(20) : null);
        Baggage.SetBaggage("tenant", "north");
        Assert.Equal("north", await Traced.CallAsync(channel.CreateClient<ITraced>(), kind));

        await Eventually.True(() => _spans.Of(ActivityKind.Server).Count == 2, "both servers' spans have ended");
        var client = Assert.Single(_spans.Of(ActivityKind.Client));
        Assert.All(_spans.Of(ActivityKind.Server), s => Assert.Equal(client.SpanId, s.ParentSpanId));
        Assert.Equal((ActivityStatusCode.Unset, "OK", null), (client.Status, client.GetTagItem("rpc.response.status_code"), client.GetTagItem("error.type")));
        Assert.Equal("cluster:role=worker", client.GetTagItem("rpcnet.target"));
        Assert.Equal(("cluster:role=worker", null), (client.GetTagItem("server.address"), client.GetTagItem("server.port")));
        Assert.Contains($"{client.GetTagItem("network.peer.address")}:{client.GetTagItem("network.peer.port")}", _hosts.Select(static h => $"{h.EndPoint}"));
        var attempt = Assert.Single(client.Events);
        Assert.Equal(expectedEvent, attempt.Name);

        // The last server is the hedged one, or the one after the failure.
        Assert.Equal(isHedged, Equals(Describe(attempt.Tags), Describe(client.TagObjects)));
        Assert.Equal(["OK 1"], ReadDurations());

        static string Describe(IEnumerable<KeyValuePair<string, object?>> tags) =>
            string.Join(' ', tags.Where(static t => t.Key.StartsWith("network.peer.", StringComparison.Ordinal)).Select(static t => t.Value));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("unary")]
    [InlineData("download")]
    [InlineData("upload")]
    public async Task Call_WithoutAServer_HasAFailedSpanAndADuration(string kind)
    {
        await StartAsync(static (_, _) => new(""));
        await using var channel = _hosts[0].Services.GetRequiredService<IRpcChannelFactory>().Create("cluster:role=nobody");
        await Assert.ThrowsAsync<RpcFaultException>(async () => await Traced.CallAsync(channel.CreateClient<ITraced>(), kind));
        var client = Assert.Single(_spans.Of(ActivityKind.Client));
        Assert.Equal(
            (ActivityStatusCode.Error, "UNAVAILABLE", "cluster:role=nobody", null),
            (client.Status, client.GetTagItem("error.type"), client.GetTagItem("server.address"), client.GetTagItem("network.peer.address")));
        Assert.Equal(["UNAVAILABLE 1"], ReadDurations());
    }

    private static bool IsTraced(object? method) => method is string name && name.StartsWith("test.v1.Traced/", StringComparison.Ordinal);

    private List<string> ReadDurations()
    {
        Assert.True(_meters.ForceFlush());
        List<string> counts = [];
        foreach (var point in _metrics.Last(static m => m.Name == "rpc.client.call.duration").GetMetricPoints())
        {
            var tags = new Dictionary<string, object?>();
            foreach (var (key, value) in point.Tags)
            {
                tags[key] = value;
            }

            if (IsTraced(tags["rpc.method"]))
            {
                counts.Add($"{tags["rpc.response.status_code"]} {point.GetHistogramCount()}");
            }
        }

        return counts;
    }

    private async Task StartAsync(Func<int, CancellationToken, ValueTask<string>> handle)
    {
        var (options, number) = (new RpcTestHostOptions { Network = _network }, _hosts.Count);
        if (number > 0)
        {
            options.Settings["RpcNet:Cluster:Seeds:0"] = _hosts[0].EndPoint!.ToString();
        }

        _hosts.Add(await RpcTestHost.StartAsync(
            builder => builder.Services.AddRpcNet().AddService<ITraced>(new Traced(token => handle(number, token))).AddCluster(static o => o.Tags["role"] = "worker"),
            options,
            TestContext.Current.CancellationToken));
    }

    private sealed class Spans : BaseProcessor<Activity>
    {
        private readonly ConcurrentQueue<Activity> _ended = [];

        public List<Activity> Of(ActivityKind kind) => [.. _ended.Where(s => s.Kind == kind && IsTraced(s.DisplayName))];

        public override void OnEnd(Activity data) => _ended.Enqueue(data);
    }
}
