using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RpcNet.Hosts.Node;

/// <summary>What a caller saw instead of an answer.</summary>
internal sealed record Failure(DateTimeOffset At, string Method, string Status, string Message, double Milliseconds);

/// <summary>The calls that this process has made so far.</summary>
internal sealed record Calls(
    long Answered, IReadOnlyCollection<Failure> Failures, IReadOnlyDictionary<string, long> AnsweredBy, double LongestMilliseconds);

/// <summary>
/// Calls the cluster at a constant rate, whether or not it answers, from the moment this process is ready until it stops: what requests
/// from outside would cause.
/// </summary>
internal sealed class Load(IServiceProvider services, HealthCheckService health, IConfiguration configuration) : BackgroundService
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Many packets.</summary>
    private static readonly byte[] Document = new byte[50_000];

    private readonly ConcurrentQueue<Failure> _failures = [];
    private readonly ConcurrentDictionary<string, long> _answeredBy = [];
    private readonly Lock _lock = new();
    private long _answered;
    private double _longest;

    public Calls Calls => new(Interlocked.Read(ref _answered), _failures, _answeredBy, _longest);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var perSecond = configuration.GetValue("Load:PerSecond", 20);
        if (perSecond == 0)
        {
            Report();
            return;
        }

        // Only now, because a client watches the workers even before its first call.
        var orders = services.GetRequiredService<IOrders>();
        Func<string, Task>[] methods =
        [
            async id => Count(await orders.WithTimeout(Timeout).GetAsync(id, CancellationToken.None)),
            async id => Count(await orders.WithTimeout(Timeout).PlaceAsync(id, Document, CancellationToken.None)),
            async _ =>
            {
                Order? last = null;
                await foreach (var order in orders.WithTimeout(Timeout).ListAsync(10, CancellationToken.None))
                {
                    last = order;
                }

                Count(last!);
            },
            async id => Count(await orders.WithTimeout(Timeout).TrackAsync(id, CancellationToken.None)),
        ];
        string[] names = ["Get", "Place", "List", "Track"];
        var open = new ConcurrentDictionary<Task, byte>();
        try
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / perSecond));
            while ((await health.CheckHealthAsync(stoppingToken)).Status == HealthStatus.Unhealthy)
            {
                await timer.WaitForNextTickAsync(stoppingToken);
            }

            for (var i = 0; await timer.WaitForNextTickAsync(stoppingToken); i++)
            {
                var method = i % methods.Length;
                var call = CallAsync(names[method], () => methods[method]($"{i}"));
                open[call] = 0;
                _ = call.ContinueWith(done => open.TryRemove(done, out _), TaskScheduler.Default);
            }
        }
        catch (OperationCanceledException)
        {
            // The process stops: what was begun is finished first.
        }

        await Task.WhenAll(open.Keys);
        Report();
    }

    // Nobody can ask for the calls once the process has ended.
    private void Report() => Console.WriteLine($"calls {JsonSerializer.Serialize(Calls, JsonSerializerOptions.Web)}");

    private void Count(Order order)
    {
        Interlocked.Increment(ref _answered);
        _answeredBy.AddOrUpdate(order.Member, 1, static (_, count) => count + 1);
    }

    private async Task CallAsync(string name, Func<Task> call)
    {
        var start = Stopwatch.GetTimestamp();
        try
        {
            await call();
            lock (_lock)
            {
                _longest = Math.Max(_longest, Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            }
        }
        catch (Exception e)
        {
            var status = e is RpcFaultException fault ? $"{fault.Status}" : e.GetType().Name;
            _failures.Enqueue(new(DateTimeOffset.UtcNow, name, status, e.Message, Stopwatch.GetElapsedTime(start).TotalMilliseconds));
        }
    }
}
