using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using Shop.Contracts;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>
/// The shop under a steady load. The front end and one worker of each role run throughout, and the other two workers are replaced in turn.
/// RPCNET_SOAK_MINUTES changes the length.
/// </summary>
/// <remarks>It runs alone, because its orders come at a fixed rate, which two cores can't serve beside other deployments.</remarks>
[Collection(nameof(SoakTests))]
[CollectionDefinition(nameof(SoakTests), DisableParallelization = true)]
[Tier(Tier.CI)]
public sealed class SoakTests(ITestOutputHelper output) : IDisposable
{
    private const int OrdersPerSecond = 25;
    private const int SamplesPerReplacement = 6;

    private static readonly TimeSpan SampleTime = TimeSpan.FromSeconds(10);
    private static readonly string[] Roles = ["orders", "inventory"];

    private readonly ShopDeployment _shop = new(output);
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly Dictionary<string, List<double>> _series = [];

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task ALongRunWithRestarts_MemoryHandlesAndLatencyStayFlat()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test reads /proc.");
        var length = TimeSpan.FromMinutes(int.Parse(Environment.GetEnvironmentVariable("RPCNET_SOAK_MINUTES") ?? "40", CultureInfo.InvariantCulture));
        using var http = await _shop.StartFrontEndAsync("Auto", workers: 0);

        // After a slow second, this client would keep dozens of connections, which are handles of the front end.
        http.DefaultRequestHeaders.ConnectionClose = true;
        var workers = await Task.WhenAll(Roles.Concat(Roles).Select(role => _shop.StartWorkerAsync("Auto", role)));
        (string Name, ShopProcess Process)[] lasting = [("front end", _shop.FrontEnd), (Roles[0], workers[0]), (Roles[1], workers[1])];
        var (replacing, replacements) = (Task.CompletedTask, 0);
        for (var sample = 1; sample <= length / SampleTime; sample++)
        {
            if (sample % SamplesPerReplacement == 1)
            {
                await replacing;
                replacing = ReplaceAsync(workers, replacements++ % Roles.Length);
            }

            Add("latency in ms", Median(await PlaceOrdersAsync(http)));
            Assert.Empty(_failures);
            foreach (var (name, process) in lasting)
            {
                var usage = process.ReadUsage();
                Add($"MiB, {name}", usage.MiB);
                Add($"handles, {name}", usage.Handles);
                Add($"threads, {name}", usage.Threads);
            }
        }

        await replacing;
        await using var orders = _shop.Databases.OpenOrders();
        output.WriteLine($"{orders.Orders.Count()} orders during {replacements} replacements");
        Assert.Equal(length.TotalSeconds * OrdersPerSecond, orders.Orders.Count());
        Assert.All(_series, series => AssertFlat(series.Key, series.Value));
        _shop.AssertNoErrors();
    }

    public void Dispose() => _shop.Dispose();

    private static double Median(IReadOnlyCollection<double> values) => values.Order().ElementAt(values.Count / 2);

    /// <summary>Compares the last quarter with the second, since the first warms up. Other work on the machine only ever adds latency.</summary>
    private void AssertFlat(string name, List<double> values)
    {
        var kind = name.Split(',')[0];
        var quarters = values.Chunk((values.Count + 3) / 4).ToArray();
        var medians = Array.ConvertAll(quarters, Median);
        output.WriteLine($"{name}: {string.Join(", ", medians.Select(static q => q.ToString("0.0", CultureInfo.InvariantCulture)))}");
        var (last, limit) = kind switch
        {
            "latency in ms" => (quarters[^1].Min(), quarters[1].Min() * 1.5),
            "MiB" => (medians[^1], medians[1] * 1.1),

            // Handles and threads come and go with the replaced workers, but must return to their earlier number.
            _ => (quarters[^1].Min(), medians[1]),
        };
        Assert.InRange(last, 0, limit);
    }

    private void Add(string name, double value) => _series[name] = [.. _series.GetValueOrDefault(name, []), value];

    private async Task ReplaceAsync(ShopProcess[] workers, int role)
    {
        await workers[Roles.Length + role].StopAsync();
        workers[Roles.Length + role] = await _shop.StartWorkerAsync("Auto", Roles[role]);
    }

    /// <summary>Places the orders of one sample at a fixed rate, and returns their latencies.</summary>
    private async Task<double[]> PlaceOrdersAsync(HttpClient http)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / OrdersPerSecond));
        List<Task<double>> orders = [];
        while (orders.Count < SampleTime.TotalSeconds * OrdersPerSecond && await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken))
        {
            orders.Add(PlaceOrderAsync(http));
        }

        return await Task.WhenAll(orders);
    }

    private async Task<double> PlaceOrderAsync(HttpClient http)
    {
        var started = Stopwatch.GetTimestamp();
        using var response = await http.PostAsJsonAsync("/orders", new NewOrder("tea", 1));
        if (!response.IsSuccessStatusCode)
        {
            _failures.Enqueue(await response.Content.ReadAsStringAsync());
        }

        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }
}
