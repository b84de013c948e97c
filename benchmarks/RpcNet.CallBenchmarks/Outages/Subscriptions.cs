using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>Keeps many streams open on one channel, and then opens further streams and makes large writes.</summary>
/// <remarks>A stream fails if its first item doesn't come within a call's deadline, or if it ends too early.</remarks>
internal sealed class Subscriptions(IOutageCalls calls)
{
    // More than the 1,024 streams of a connection of RpcNet, and the 100 of Kestrel's.
    private const int Streams = 1100;

    private const int FurtherStreams = 10;
    private const int Writes = 10;
    private const int WriteBytes = 100_000;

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
        var writes = await Task.WhenAll(Enumerable.Range(0, Writes).Select(_ => WriteAsync()));
        await Task.WhenAll(opened, furtherOpened);
        await end.CancelAsync();
        return [.. writes, .. await Task.WhenAll(_streams)];
    }

    private Task<OutageCall> WriteAsync()
    {
        // Random bytes keep their size if a system compresses them.
        var payload = new byte[WriteBytes];
        Random.Shared.NextBytes(payload);
        return OutageCall.MakeAsync(
            CallKind.Write,
            Stopwatch.GetTimestamp(),
            () => calls.UploadAsync(OutageCall.NextId(), payload, OutageLoad.Deadline));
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
