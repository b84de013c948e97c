using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Services;
using RpcNet.Statistics;

namespace RpcNet.Cli.Tests.Services;

public sealed class BenchCommandTests(OrdersServer server) : IClassFixture<OrdersServer>
{
    [Fact]
    public async Task Calls_AreCountedAndMeasured()
    {
        var (code, output, errors) = await Tool.RunAsync("bench", server.Address, "shop.v1.Orders/Clear", "--concurrency", "4", "--seconds", "0.5", "--json");
        Assert.Equal((0, ""), (code, errors));
        var result = JsonElement.Parse(output);
        Assert.True(result.GetProperty("calls").GetInt64() > 0);
        var times = result.GetProperty("milliseconds");
        Assert.InRange(times.GetProperty("p50").GetDouble(), 0.001, times.GetProperty("p99.9").GetDouble());
        Assert.InRange(times.GetProperty("p99.9").GetDouble(), 0.001, times.GetProperty("max").GetDouble());
    }

    [Fact]
    public async Task Calls_SlowerThanTheMeasurement_AreStillMeasured()
    {
        var bench = new Bench(static token => new(Task.Delay(200, token)), TimeProvider.System);
        var result = await bench.RunAsync(1, TimeSpan.FromMilliseconds(10), progress: null, TestContext.Current.CancellationToken);
        Assert.NotEqual(0, result.Latencies.Count);
    }

    [Fact]
    public async Task FailedCalls_AreCountedByStatus()
    {
        var (code, output, _) = await Tool.RunAsync("bench", server.Address, "shop.v1.Orders/Find", $"\"{Guid.Empty}\"", "-c", "2", "-s", "0.3");
        Assert.Equal(ExitCodes.Failed, code);
        Assert.Matches(@"failed   \d+ NotFound: There's no such order\.", output);
    }

    [Theory]
    [InlineData("Total", "takes a stream")]
    [InlineData("Find", "id: missing")]
    public async Task Method_ThatCannotBeMeasured_IsExplained(string method, string message)
    {
        var (code, _, errors) = await Tool.RunAsync("bench", server.Address, $"shop.v1.Orders/{method}");
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(message, errors);
    }

    /// <summary>On a terminal, a line changes each second while the calls run.</summary>
    [Fact]
    public async Task Progress_IsReportedWhileItRuns()
    {
        var time = new FakeTimeProvider();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var progress = new Progress(stop);
        var bench = new Bench(
            async _ =>
            {
                time.Advance(TimeSpan.FromMilliseconds(10));
                await Task.Yield();
            },
            time);
        var result = await bench.RunAsync(concurrency: 1, TimeSpan.FromDays(1), progress, stop.Token);
        Assert.Matches(@"^\r +\d+ s +[\d,]+ calls/s  0 failed ", progress.ToString());
        Assert.Equal(10, result.Percentile(0.5).TotalMilliseconds);
    }

    [Fact]
    public void Percentiles_AreWithinAPercent()
    {
        var latencies = new DurationHistogram(Bench.BucketsPerOctave);
        for (var i = 1; i <= 10_000; i++)
        {
            latencies.Add(TimeSpan.FromMicroseconds(i * 10));
        }

        var result = new BenchResult(1, TimeSpan.FromSeconds(1), latencies, TimeSpan.FromMicroseconds(100_000), []);
        Assert.InRange(result.Percentile(0.5).TotalMicroseconds, 50_000, 50_500);
        Assert.InRange(result.Percentile(0.999).TotalMicroseconds, 99_900, 100_000);
        Assert.Equal(TimeSpan.FromMicroseconds(100_000), result.Percentile(1));
    }

    /// <summary>Ends the measurement at the third line.</summary>
    private sealed class Progress(CancellationTokenSource stop) : StringWriter
    {
        private int _lines;

        public override Task WriteAsync(string? value)
        {
            Write(value);
            return ++_lines == 3 ? stop.CancelAsync() : Task.CompletedTask;
        }
    }
}
