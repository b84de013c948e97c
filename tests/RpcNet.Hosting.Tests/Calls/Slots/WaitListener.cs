using System.Collections.Concurrent;
using System.Diagnostics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>What OpenTelemetry's SDK exports about waiting calls.</summary>
internal sealed class WaitListener : IDisposable
{
    private readonly ConcurrentQueue<Activity> _spans = new();
    private readonly List<MetricSnapshot> _metrics = [];
    private readonly TracerProvider _tracing;
    private readonly MeterProvider _meters;
    private readonly long _earlierCalls;

    public WaitListener()
    {
        _tracing = Sdk.CreateTracerProviderBuilder().AddSource("RpcNet").AddProcessor(new Collector(_spans)).Build();
        _meters = Sdk.CreateMeterProviderBuilder().AddMeter("RpcNet").AddInMemoryExporter(_metrics).Build();
        _earlierCalls = CountOpenCalls([]);
    }

    public int OpenWaits => _spans.Count(static s => s is { DisplayName: "rpcnet.wait", IsStopped: false });

    public List<Activity> ListSpans(string method) => [.. _spans.Where(s => s.DisplayName == method)];

    public double TotalSeconds => Read("rpcnet.call.wait.duration").Sum(static p => p.GetHistogramSum());

    /// <summary>Returns the sum on which the documentation says to scale workers.</summary>
    /// <param name="servers">Read directly, because rpcnet.server.method.calls includes hosts that other tests have killed.</param>
    public long CountOpenCalls(IEnumerable<RpcServer> servers) =>
        servers.SelectMany(static s => s.Services.Methods).Where(static m => !m.IsBuiltIn).Sum(static m => m.Load.InFlight)
        + Read("rpcnet.client.method.waiting").Sum(static p => p.GetSumLong()) - _earlierCalls;

    /// <summary>Checks that the metric and the spans agree, and returns the waits.</summary>
    public List<(string Kind, double Seconds)> GetWaits()
    {
        var waits = _spans.Where(static s => s.DisplayName == "rpcnet.wait").OrderBy(static s => s.Duration).ToList();
        var points = Read("rpcnet.call.wait.duration");
        Assert.Equal(waits.Count, points.Sum(static p => p.GetHistogramCount()));
        Assert.Equal(waits.Sum(static s => s.Duration.TotalSeconds), points.Sum(static p => p.GetHistogramSum()), tolerance: 0.001);
        foreach (var wait in waits)
        {
            var parent = Assert.Single(_spans, s => s.SpanId == wait.ParentSpanId);
            Assert.Equal(wait.GetTagItem("rpc.method"), parent.DisplayName);
            Assert.DoesNotContain(_spans, s => s.ParentSpanId == wait.SpanId);
        }

        return waits.ConvertAll(static s => ($"{Side(s)} {s.GetTagItem("rpcnet.wait.outcome")}", Math.Round(s.Duration.TotalSeconds)));

        static object? Side(Activity wait) => wait.GetTagItem("rpcnet.wait.side");
    }

    public void Dispose()
    {
        _tracing.Dispose();
        _meters.Dispose();
    }

    private List<MetricPoint> Read(string name)
    {
        _metrics.Clear();
        Assert.True(_meters.ForceFlush());
        return [.. _metrics.Where(m => m.Name == name).SelectMany(static m => m.MetricPoints)];
    }

    private sealed class Collector(ConcurrentQueue<Activity> spans) : BaseProcessor<Activity>
    {
        public override void OnStart(Activity data) => spans.Enqueue(data);
    }
}
