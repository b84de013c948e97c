using System.Collections.Concurrent;
using System.Diagnostics;
using OpenTelemetry;
using OpenTelemetry.Trace;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>The setup of the telemetry guide, with the SDK's default sampler. A tracer provider hears the whole process.</summary>
[CollectionDefinition(nameof(TracingTests), DisableParallelization = true)]
[Collection(nameof(TracingTests))]
public sealed class TracingTests
{
    private readonly ConcurrentQueue<Activity> _exported = new();

    [Theory]
    [MemberData(nameof(DoorMatrixTests.All), MemberType = typeof(DoorMatrixTests))]
    public async Task Call_OfAWebRequest_IsExportedWithAllItsParents(Door door)
    {
        Func<Task> send = null!;
        Activity? served = null;
        await using var deployment = await StartAsync(() => send());
        deployment.Script.OnCall = (_, _) => Task.FromResult(served = Activity.Current);
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            served = null;
            send = () => deployment.CallAsync(door, call);
            await (door.IsOutside() ? send() : deployment.Front.Http.GetStringAsync("/page"));
            Assert.True(served?.Recorded);

            var chain = new List<string>();
            for (var id = served!.SpanId; id != default;)
            {
                await Eventually.True(() => _exported.Any(s => s.SpanId == id));
                var span = _exported.Single(s => s.SpanId == id);
                chain.Add($"{span.Source.Name} {span.Kind}");
                id = span.ParentSpanId;
            }

            string[] client = door == Door.HttpLocal ? [] : ["RpcNet Client"];
            Assert.Equal(["RpcNet Server", .. client, "Microsoft.AspNetCore Server"], chain);
        }
    }

    [Theory]
    [InlineData(Door.HttpLocal)]
    [InlineData(Door.HttpForwarded)]
    public async Task Call_OfATraceThatIsNotSampled_IsNotRecorded(Door door)
    {
        Activity? served = null;
        var trace = ActivityTraceId.CreateRandom();
        await using var deployment = await StartAsync(static () => Task.CompletedTask);
        deployment.Script.OnCall = (_, _) => Task.FromResult(served = Activity.Current);

        var call = new Call(RpcMethodKind.Unary) { Headers = { ["traceparent"] = $"00-{trace}-00f067aa0ba902b7-00" } };
        await deployment.CallAsync(door, call);
        Assert.Equal((trace, false), (served!.TraceId, served.Recorded));
    }

    private Task<Deployment> StartAsync(Func<Task> page) => new Deployment
    {
        ConfigureFront = builder => builder.Services.AddOpenTelemetry()
            .WithTracing(t => t.AddRpcNetInstrumentation().AddProcessor(new SimpleActivityExportProcessor(new Exporter(_exported)))),
        MapFront = new Deployment().MapFront + (app => app.MapGet("/page", _ => page())),
    }.StartAsync();

    private sealed class Exporter(ConcurrentQueue<Activity> exported) : BaseExporter<Activity>
    {
        public override ExportResult Export(in Batch<Activity> batch)
        {
            foreach (var span in batch)
            {
                exported.Enqueue(span);
            }

            return ExportResult.Success;
        }
    }
}
