using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>Keeps many streams open on one channel, and makes large writes beside them.</summary>
/// <remarks>A stream fails if its first item doesn't come within a call's deadline, or if it ends too early.</remarks>
internal sealed class Subscriptions(IOutageCalls calls)
{
    // More than the 1,024 streams of a connection of RpcNet, and the 100 of Kestrel's.
    private const int Streams = 1100;

    private const int FurtherStreams = 10;
    private const int Writes = 10;
    private const int WriteBytes = 100_000;

    // 1,500 streams in 3 s.
    private const int GrowthSteps = 60;
    private const int StreamsPerStep = 25;

    private static readonly TimeSpan GrowthStep = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ShortDeadline = TimeSpan.FromSeconds(1);

    // The streams that can open have opened by then. The further calls don't wait for the others.
    private static readonly TimeSpan OpenTime = TimeSpan.FromSeconds(10);

    // No stream reaches this deadline, because all are canceled before.
    private static readonly TimeSpan StreamDeadline = TimeSpan.FromMinutes(5);

    private readonly List<Task<OutageCall>> _streams = [];

    public async Task<OutageCall[]> RunAsync()
    {
        using var end = new CancellationTokenSource();
        var opened = OpenAsync(Streams, end.Token);
        await Task.WhenAny(opened, Task.Delay(OpenTime));

        var furtherOpened = OpenAsync(FurtherStreams, end.Token);
        var writes = await Task.WhenAll(Enumerable.Range(0, Writes).Select(_ => WriteAsync(OutageLoad.Deadline)));
        await Task.WhenAll(opened, furtherOpened);
        await end.CancelAsync();
        return [.. writes, .. await Task.WhenAll(_streams)];
    }

    /// <summary>The time until all streams have their first item counts as one read.</summary>
    public async Task<OutageCall[]> OpenAtOnceAsync(int count)
    {
        using var end = new CancellationTokenSource();
        var start = Stopwatch.GetTimestamp();
        await OpenAsync(count, end.Token);
        var opening = new OutageCall(CallKind.Read, start, Stopwatch.GetTimestamp(), Server: 0, Failure: null);
        await end.CancelAsync();
        return [opening, .. await Task.WhenAll(_streams)];
    }

    /// <summary>Each step opens some streams and begins one write.</summary>
    public async Task<OutageCall[]> GrowAsync()
    {
        using var end = new CancellationTokenSource();
        using var steps = new PeriodicTimer(GrowthStep);
        List<Task> opening = [];
        List<Task<OutageCall>> writing = [];
        while (writing.Count < GrowthSteps && await steps.WaitForNextTickAsync())
        {
            opening.Add(OpenAsync(StreamsPerStep, end.Token));
            writing.Add(WriteAsync(ShortDeadline));
        }

        var writes = await Task.WhenAll(writing);
        await Task.WhenAll(opening);
        await end.CancelAsync();
        return [.. writes, .. await Task.WhenAll(_streams)];
    }

    private Task<OutageCall> WriteAsync(TimeSpan deadline)
    {
        // Random bytes keep their size if a system compresses them.
        var payload = new byte[WriteBytes];
        Random.Shared.NextBytes(payload);
        return OutageCall.MakeAsync(
            CallKind.Write,
            Stopwatch.GetTimestamp(),
            () => calls.UploadAsync(OutageCall.NextId(), payload, deadline));
    }

    /// <summary>Starts streams, and returns when each has its first item or has failed.</summary>
    private Task OpenAsync(int count, CancellationToken end)
    {
        List<Task> opening = [];
        for (var i = 0; i < count; i++)
        {
            var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var stream = OutageCall.MakeAsync(CallKind.Stream, Stopwatch.GetTimestamp(), () => HoldAsync(opened, end));
            _streams.Add(stream);
            opening.Add(Task.WhenAny(opened.Task, stream));
        }

        return Task.WhenAll(opening);
    }

    private async Task<int> HoldAsync(TaskCompletionSource opened, CancellationToken end)
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(end);
        cancel.CancelAfter(OutageLoad.Deadline);
        try
        {
            await foreach (var _ in calls.SubscribeAsync(StreamDeadline, cancel.Token))
            {
                cancel.CancelAfter(Timeout.InfiniteTimeSpan);
                opened.TrySetResult();
            }
        }
        catch (Exception) when (end.IsCancellationRequested)
        {
            // Each system reports the cancellation with an exception of its own.
            return -1;
        }
        catch (Exception) when (cancel.IsCancellationRequested)
        {
            throw new TimeoutException($"The stream had no item after {OutageLoad.Deadline.TotalSeconds} s.");
        }

        throw new InvalidDataException("The stream ended before it was canceled.");
    }
}
