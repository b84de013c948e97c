using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;
using Serilog;
using Serilog.Configuration;
using Serilog.Core;
using Serilog.Events;

namespace RpcNet.Testing.Tests.Cluster;

/// <summary>A thread that only waits for input doesn't hold the clock, and a thread that works does.</summary>
public sealed class LoggingTests
{
    private readonly ConcurrentQueue<string> _lines = new();

    [Fact]
    public Task Node_WithTheBuiltInProviders_RunsAndStops() => PlayAsync(static builder =>
        builder.Logging.AddConsole().AddDebug().AddEventSourceLogger().SetMinimumLevel(LogLevel.Critical));

    [Fact]
    public async Task Node_WithABatchExporter_LosesNoLine()
    {
        await PlayAsync(builder => builder.Logging.AddOpenTelemetry(
            options => options.AddProcessor(new BatchLogRecordExportProcessor(new Exporter(_lines.Enqueue)))));

        AssertAllArrived();
    }

    [Fact]
    public async Task Node_ThatWritesToTheTestsOutput_IsShownThere()
    {
        var output = TestContext.Current.TestOutputHelper!;
        await PlayAsync(builder => builder.Logging.AddOpenTelemetry(
            options => options.AddProcessor(new BatchLogRecordExportProcessor(new Exporter(output.WriteLine)))));

        Assert.Contains("disposed", output.Output);
    }

    [Fact]
    public async Task Node_WithASinkThatFlushesInRealTime_LosesNoLine()
    {
        await PlayAsync(builder => builder.Logging.AddSerilog(
            new LoggerConfiguration().WriteTo.Sink(new SlowSink(_lines), new BatchingOptions()).CreateLogger(), dispose: true));

        AssertAllArrived();
    }

    [Fact]
    public async Task Advance_WithAProviderThatTheTestCreated_Ends()
    {
        await using var cluster = new RpcTestCluster();
        using var loggers = LoggerFactory.Create(static logging => logging.AddConsole());
        cluster.Add("node", static builder => builder.Services.AddRpcNet().AddCluster());

        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Advance_WhileAThreadWaitsBriefly_WaitsForItsEnd()
    {
        await using var cluster = new RpcTestCluster();
        using var runs = new ManualResetEventSlim();
        var began = cluster.Time.GetTimestamp();
        var work = Task.Factory.StartNew(
            () =>
            {
                runs.Set();
                Thread.Sleep(50);
                return cluster.Time.GetTimestamp();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        runs.Wait();

        await cluster.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(began, await work);
    }

    private static async Task PlayAsync(Action<HostApplicationBuilder> addLogging)
    {
        await using var cluster = new RpcTestCluster();
        var node = cluster.Add("node", builder =>
        {
            addLogging(builder);
            builder.Services.AddRpcNet();
        });

        await StartAndLogAsync("stopped");
        var began = cluster.Time.GetTimestamp();
        await cluster.StopAsync("node");
        Assert.Equal(began, cluster.Time.GetTimestamp());
        await StartAndLogAsync("killed");
        await cluster.KillAsync("node");
        await StartAndLogAsync("disposed");

        async Task StartAndLogAsync(string line)
        {
            await cluster.StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            var logger = node.Services.GetRequiredService<ILogger<LoggingTests>>();
            LoggerMessage.Define(LogLevel.Information, default, line)(logger, null);
        }
    }

    private void AssertAllArrived() => Assert.Superset(new HashSet<string> { "stopped", "killed", "disposed" }, _lines.ToHashSet());

    private sealed class Exporter(Action<string> write) : BaseExporter<LogRecord>
    {
        public override ExportResult Export(in Batch<LogRecord> batch)
        {
            foreach (var record in batch)
            {
                write(record.Body ?? "");
            }

            return ExportResult.Success;
        }
    }

    private sealed class SlowSink(ConcurrentQueue<string> lines) : IBatchedLogEventSink
    {
        public async Task EmitBatchAsync(IReadOnlyCollection<LogEvent> batch)
        {
            // Stands for a request to a log server.
            await Task.Delay(50);
            foreach (var line in batch)
            {
                lines.Enqueue(line.MessageTemplate.Text);
            }
        }
    }
}
