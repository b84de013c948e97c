using System.Globalization;
using System.Text;
using RpcNet.Statistics;

namespace RpcNet.Cli.Services;

/// <summary>Makes the same call from several loops, each of which waits for the answer before it calls again.</summary>
internal sealed class Bench(Func<CancellationToken, ValueTask> call, TimeProvider time)
{
    /// <summary>A step of 1 %. A loop then takes 22 KB, however long it runs.</summary>
    public const int BucketsPerOctave = 70;

    /// <summary>A call that fails without being sent would otherwise fail millions of times.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan LongestWarmUp = TimeSpan.FromSeconds(1);

    /// <summary>How much longer a measurement can last while it has no call at all.</summary>
    private static readonly TimeSpan LongestExtension = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _firstOutcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Calls for a while before it measures, since both sides compile their code at the first calls.</summary>
    /// <param name="concurrency">The number of loops.</param>
    /// <param name="duration">How long to measure. Calls in progress at the end don't count.</param>
    /// <param name="progress">Where to write a line each second; null for nowhere.</param>
    /// <param name="cancellationToken">Ends the measurement early. It still has a result.</param>
    public async Task<BenchResult> RunAsync(int concurrency, TimeSpan duration, TextWriter? progress, CancellationToken cancellationToken)
    {
        var warmUp = duration / 5 < LongestWarmUp ? duration / 5 : LongestWarmUp;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stopping = StopAfterAsync(duration + warmUp, stop);
        var started = time.GetTimestamp() + (long)(warmUp.TotalSeconds * time.TimestampFrequency);
        var loops = Enumerable.Range(0, concurrency).Select(static _ => new Loop()).ToList();
        var running = Task.WhenAll(loops.Select(l => Task.Run(() => RunAsync(l, started, stop.Token), CancellationToken.None)));
        if (progress is not null)
        {
            await ReportAsync(loops, running, started, progress).ConfigureAwait(false);
        }

        await Task.WhenAll(running, stopping).ConfigureAwait(false);
        var elapsed = TimeSpan.FromTicks(Math.Max(1, time.GetElapsedTime(started).Ticks));
        var latencies = new DurationHistogram(BucketsPerOctave);
        loops.ForEach(l => latencies.Add(l.Latencies.Buckets));
        var errors = loops.SelectMany(static l => l.Errors).GroupBy(static e => e.Key).OrderByDescending(static g => g.Sum(static e => e.Value.Count))
            .Select(static g => new BenchError(g.Key, g.Sum(static e => e.Value.Count), g.First().Value.Message));
        return new BenchResult(concurrency, elapsed, latencies, loops.Max(static l => l.Longest), [.. errors]);
    }

    private async Task StopAfterAsync(TimeSpan duration, CancellationTokenSource stop)
    {
        await Task.Delay(duration, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _firstOutcome.Task.WaitAsync(LongestExtension, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stop.CancelAsync().ConfigureAwait(false);
    }

    private async Task RunAsync(Loop loop, long measureFrom, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var started = time.GetTimestamp();
            try
            {
                await call(stop).ConfigureAwait(false);
                if (started >= measureFrom)
                {
                    loop.Note(time.GetElapsedTime(started));
                    _firstOutcome.TrySetResult();
                }
            }
            catch (RpcFaultException fault)
            {
                // Also during the warm-up: a call that fails is worth knowing.
                loop.Note(fault);
                _firstOutcome.TrySetResult();
                await Task.Delay(PauseAfterFailure, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The time is over.
            }
        }
    }

    private async Task ReportAsync(List<Loop> loops, Task running, long started, TextWriter progress)
    {
        var before = 0L;
        while (await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(1), time)).ConfigureAwait(false) != running)
        {
            var (calls, failed) = (loops.Sum(static l => l.Latencies.Count), loops.Sum(static l => l.Failed));
            var seconds = Math.Max(0, time.GetElapsedTime(started).TotalSeconds);
            var line = string.Create(CultureInfo.InvariantCulture, $"\r{seconds,4:0} s  {calls - before,9:N0} calls/s  {failed:N0} failed ");
            await progress.WriteAsync(line).ConfigureAwait(false);
            before = calls;
        }

        await progress.WriteAsync($"\r{new string(' ', 60)}\r").ConfigureAwait(false);
    }

    private sealed class Loop
    {
        private long _failed;

        public DurationHistogram Latencies { get; } = new(BucketsPerOctave);

        public TimeSpan Longest { get; private set; }

        public Dictionary<RpcStatusCode, (long Count, string Message)> Errors { get; } = [];

        public long Failed => Volatile.Read(ref _failed);

        public void Note(TimeSpan latency)
        {
            Latencies.Add(latency);
            if (latency > Longest)
            {
                Longest = latency;
            }
        }

        public void Note(RpcFaultException fault)
        {
            var (count, message) = Errors.GetValueOrDefault(fault.Status, (0, fault.Message));
            Errors[fault.Status] = (count + 1, message);
            Volatile.Write(ref _failed, _failed + 1);
        }
    }
}

/// <summary>Calls that failed with the same status.</summary>
/// <param name="Message">The message of one of them.</param>
internal sealed record BenchError(RpcStatusCode Status, long Count, string Message);

/// <summary>What was measured.</summary>
internal sealed record BenchResult(
    int Concurrency, TimeSpan Duration, DurationHistogram Latencies, TimeSpan Longest, IReadOnlyList<BenchError> Errors)
{
    private static readonly (string Name, double Share)[] Percentiles = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p99.9", 0.999), ("max", 1)];

    private double CallsPerSecond => Latencies.Count / Duration.TotalSeconds;

    /// <summary>A bucket's upper bound can be longer than every call.</summary>
    public TimeSpan Percentile(double share) => Latencies.Percentile(share) is { } latency && latency < Longest ? latency : Longest;

    public void WriteText(TextWriter output)
    {
        var culture = CultureInfo.InvariantCulture;
        output.WriteLine(string.Create(culture, $"calls    {CallsPerSecond:N0}/s ({Latencies.Count:N0} in {Duration.TotalSeconds:0.0} s, {Concurrency} at a time)"));
        if (Latencies.Count > 0)
        {
            var text = new StringBuilder("latency ");
            foreach (var (name, share) in Percentiles)
            {
                var milliseconds = Percentile(share).TotalMilliseconds;
                text.Append(culture, $" {name} {milliseconds.ToString(milliseconds < 1 ? "0.000" : "0.00", culture)} ms ");
            }

            output.WriteLine(text.ToString().TrimEnd());
        }

        foreach (var error in Errors)
        {
            output.WriteLine(string.Create(culture, $"failed   {error.Count:N0} {error.Status}: {error.Message}"));
        }
    }

    public string ToJson() => JsonOutput.Format(json =>
    {
        json.WriteStartObject();
        json.WriteNumber("concurrency", Concurrency);
        json.WriteNumber("seconds", Math.Round(Duration.TotalSeconds, 3));
        json.WriteNumber("calls", Latencies.Count);
        json.WriteNumber("callsPerSecond", Math.Round(CallsPerSecond, 1));
        json.WriteStartObject("milliseconds");
        foreach (var (name, share) in Percentiles)
        {
            json.WriteNumber(name, Math.Round(Percentile(share).TotalMilliseconds, 4));
        }

        json.WriteEndObject();
        json.WriteStartObject("errors");
        foreach (var error in Errors)
        {
            json.WriteNumber(error.Status.ToString(), error.Count);
        }

        json.WriteEndObject();
        json.WriteEndObject();
    });
}
