using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Batching;

namespace RpcNet.Hosting.Tests.Batching;

public sealed class RpcBatcherTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private readonly ConcurrentQueue<string> _batches = [];
    private readonly SemaphoreSlim _begun = new(0);
    private readonly SemaphoreSlim _gate = new(0);

    [Fact]
    public async Task CallsWhileTheHandlerIsBusy_MakeTheNextBatches()
    {
        await using var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { MaxSize = 3 });
        var calls = new List<Task<string>> { batcher.InvokeAsync(0, Token) };
        await _begun.WaitAsync(Token);
        calls.AddRange(Enumerable.Range(1, 4).Select(i => batcher.InvokeAsync(i, Token)));

        _gate.Release(3);

        Assert.Equal(["<0>", "<1>", "<2>", "<3>", "<4>"], await Task.WhenAll(calls));
        Assert.Equal(["0", "1 2 3", "4"], _batches);
    }

    [Fact]
    public async Task InvokeAll_WithAnIdleHandler_FillsTheFirstBatch()
    {
        _gate.Release(4);
        await using var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { MaxSize = 3 });

        Assert.Equal(["<0>", "<1>", "<2>", "<3>"], await batcher.InvokeAllAsync([0, 1, 2, 3], Token));
        Assert.Equal(["0 1 2", "3"], _batches);
    }

    [Fact]
    public async Task InvokeAll_Cancelled_ThrowsWithTheCallersToken()
    {
        await using var batcher = new RpcBatcher<int, string>(HandleAsync);
        var cancelled = new CancellationToken(canceled: true);

        var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => batcher.InvokeAllAsync([0, 1], cancelled));

        Assert.Equal(cancelled, error.CancellationToken);
    }

    [Fact]
    public async Task IdleHandler_WithMaxWait_WaitsForMoreCallsButNotForAFullBatch()
    {
        var time = new FakeTimeProvider();
        _gate.Release(3);
        await using var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { MaxSize = 3, MaxWait = TimeSpan.FromSeconds(1) }, time);

        var full = Enumerable.Range(0, 3).Select(i => batcher.InvokeAsync(i, Token)).ToArray();
        await Task.WhenAll(full);

        var two = new[] { batcher.InvokeAsync(3, Token), batcher.InvokeAsync(4, Token) };
        time.Advance(TimeSpan.FromMilliseconds(999));
        Assert.Single(_batches);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await Task.WhenAll(two);
        Assert.Equal(["0 1 2", "3 4"], _batches);
    }

    [Fact]
    public async Task Caller_WhoGivesUpInTheQueue_IsInNoBatch()
    {
        using var cancellation = new CancellationTokenSource();
        await using var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { MaxQueue = 2 });
        var first = batcher.InvokeAsync(0, Token);
        await _begun.WaitAsync(Token);
        var impatient = batcher.InvokeAsync(1, cancellation.Token);
        var patient = batcher.InvokeAsync(2, Token);

        await cancellation.CancelAsync();
        var cancelled = await Assert.ThrowsAsync<TaskCanceledException>(() => impatient);
        Assert.Equal(cancellation.Token, cancelled.CancellationToken);

        // There's room again.
        var late = batcher.InvokeAsync(3, Token);
        _gate.Release(2);
        await Task.WhenAll(first, patient, late);
        Assert.Equal(["0", "2 3"], _batches);
    }

    [Fact]
    public async Task Batch_WhoseCallersAreAllGone_IsStopped()
    {
        using var cancellation = new CancellationTokenSource();
        var stopped = new TaskCompletionSource();
        await using var batcher = new RpcBatcher<int, string>(async (requests, token) =>
        {
            _begun.Release();
            await Task.Delay(Timeout.Infinite, token).ContinueWith(_ => stopped.SetResult(), TaskScheduler.Default);
            return [.. requests.Select(static r => $"{r}")];
        });
        var call = batcher.InvokeAsync(0, cancellation.Token);
        await _begun.WaitAsync(Token);

        await cancellation.CancelAsync();

        await Assert.ThrowsAsync<TaskCanceledException>(() => call);
        await stopped.Task.WaitAsync(TimeSpan.FromSeconds(30), Token);
    }

    [Fact]
    public async Task Handler_ReturnsTooFewResponses_EachCallSaysSo()
    {
        _gate.Release(1);
        await using var batcher = new RpcBatcher<int, string>(
            static (requests, _) => new(requests.Skip(1).Select(static r => $"{r}").ToList()), new RpcBatchOptions { MaxSize = 2, MaxWait = TimeSpan.FromMinutes(1) });

        var errors = await Task.WhenAll(Enumerable.Range(0, 2).Select(i => Assert.ThrowsAsync<InvalidOperationException>(() => batcher.InvokeAsync(i, Token))));

        Assert.All(errors, static e => Assert.Contains("returned 1 responses to 2 requests", e.Message, StringComparison.Ordinal));
        Assert.NotSame(errors[0], errors[1]);
    }

    [Fact]
    public async Task ForCalls_EachCallHasAnOutcomeOfItsOwn()
    {
        await using var batcher = RpcBatcher<int, string>.ForCalls(
            static (calls, _) =>
            {
                calls[0].SetResult("good");
                calls[1].SetException(new RpcFaultException(RpcStatusCode.InvalidArgument, "too long"));
                return default;
            },
            new RpcBatchOptions { MaxSize = 3, MaxWait = TimeSpan.FromMinutes(1) });
        var calls = Enumerable.Range(0, 3).Select(i => batcher.InvokeAsync(i, Token)).ToArray();

        Assert.Equal("good", await calls[0]);
        Assert.Equal("too long", (await Assert.ThrowsAsync<RpcFaultException>(() => calls[1])).Message);
        Assert.Contains("without an outcome", (await Assert.ThrowsAsync<InvalidOperationException>(() => calls[2])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task FullQueue_RefusesFurtherCallsAtOnce()
    {
        await using var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { Name = "numbers", MaxQueue = 2 });
        var accepted = new List<Task<string>> { batcher.InvokeAsync(0, Token) };
        await _begun.WaitAsync(Token);
        accepted.AddRange([batcher.InvokeAsync(1, Token), batcher.InvokeAsync(2, Token)]);

        var refused = await Assert.ThrowsAsync<RpcFaultException>(() => batcher.InvokeAsync(3, Token));

        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (refused.Status, refused.MayHaveExecuted));
        Assert.Equal("The queue of numbers is full (MaxQueue: 2).", refused.Message);
        _gate.Release(2);
        await Task.WhenAll(accepted);
    }

    [Fact]
    public async Task Dispose_FinishesWhatWasAccepted()
    {
        var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { MaxSize = 1, MaxWait = TimeSpan.FromMinutes(1) });
        var calls = Enumerable.Range(0, 3).Select(i => batcher.InvokeAsync(i, Token)).ToArray();
        var disposing = batcher.DisposeAsync().AsTask();
        Assert.Equal(RpcStatusCode.Unavailable, (await Assert.ThrowsAsync<RpcFaultException>(() => batcher.InvokeAsync(9, Token))).Status);
        Assert.False(disposing.IsCompleted);

        _gate.Release(3);

        await disposing;
        Assert.All(calls, static c => Assert.True(c.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Handler_DoesNotSeeTheAmbientDataOfACaller()
    {
        var ambient = new AsyncLocal<string> { Value = "the caller's" };
        string? seen = "nothing";
        await using var batcher = new RpcBatcher<int, string>((requests, _) =>
        {
            seen = ambient.Value;
            return new([.. requests.Select(static r => $"{r}")]);
        });

        await batcher.InvokeAsync(0, Token);

        Assert.Null(seen);
    }

    [Fact]
    public async Task Metrics_ShowDepthSizeAndWait()
    {
        var measured = new ConcurrentDictionary<string, double>();
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name == "RpcNet.Batching")
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.Start();
        var time = new FakeTimeProvider();
        _gate.Release(1);
        await using var batcher = new RpcBatcher<int, string>(HandleAsync, new RpcBatchOptions { Name = "measured", MaxWait = TimeSpan.FromSeconds(2) }, time);

        var calls = Enumerable.Range(0, 3).Select(i => batcher.InvokeAsync(i, Token)).ToArray();
        Assert.Equal(3, measured["rpcnet.batch.queue.size"]);
        time.Advance(TimeSpan.FromSeconds(2));
        await Task.WhenAll(calls);

        Assert.Equal((0, 3, 6), (measured["rpcnet.batch.queue.size"], measured["rpcnet.batch.size"], measured["rpcnet.batch.wait"]));

        void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags[0].Value is "measured")
            {
                measured.AddOrUpdate(instrument.Name, value, (_, sum) => sum + value);
            }
        }
    }

    private async ValueTask<IReadOnlyList<string>> HandleAsync(IReadOnlyList<int> requests, CancellationToken cancellationToken)
    {
        _batches.Enqueue(string.Join(' ', requests));
        _begun.Release();
        await _gate.WaitAsync(CancellationToken.None);
        return [.. requests.Select(static r => $"<{r}>")];
    }
}
