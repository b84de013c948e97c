using System.Diagnostics;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Patterns;

/// <summary>The client's side of the patterns. A system makes the calls, and this class repeats and measures them.</summary>
internal abstract class PatternClient : LoadClient
{
    public sealed override Task ConnectAsync() => EchoAsync();

    public sealed override Task CallAsync(byte[] payload, int worker, Workload workload) => RepeatAsync(EchoAsync, workload);

    public sealed override Task RunAsync(Pattern pattern, int worker, Workload workload) => pattern switch
    {
        Pattern.PingPong => PlayPingPongAsync(workload),
        Pattern.ShortStreams => RepeatAsync(ReadShortStreamAsync, workload),
        Pattern.Tokens => ReadTokensInTurnAsync(worker, workload),
        Pattern.Pages => RepeatAsync(ReadPageAsync, workload),
        Pattern.Faults => RepeatAsync(FindMissingAsync, workload),
        Pattern.FullStream => ReadFullStreamAsync(workload, workload.CounterOf(worker)),
        Pattern.Waiting => RepeatAsync(WaitAsync, workload),
        Pattern.Download => RepeatAsync(() => DownloadAsync(workload.CounterOf(worker)), workload),
        Pattern.Quiet => Task.CompletedTask,
        _ => throw new NotSupportedException($"{pattern} is no work of a window."),
    };

    protected abstract Task EchoAsync();

    protected abstract Task PlayPingPongAsync(Workload workload);

    protected abstract Task ReadShortStreamAsync();

    protected abstract Task ReadTokensAsync(Workload workload);

    protected abstract Task ReadPageAsync();

    /// <summary>Succeeds if the call fails with NotFound.</summary>
    protected abstract Task FindMissingAsync();

    protected abstract Task ReadFullStreamAsync(Workload workload, Workload.StreamCounter items);

    protected abstract Task WaitAsync();

    protected abstract Task DownloadAsync(Workload.StreamCounter mebibytes);

    private static async Task RepeatAsync(Func<Task> call, Workload workload)
    {
        while (!workload.Stopped)
        {
            var started = Stopwatch.GetTimestamp();
            await call();
            workload.Completed(started);
        }
    }

    // The streams begin at different times, as those of different users do.
    private async Task ReadTokensInTurnAsync(int worker, Workload workload)
    {
        await Task.Delay(PatternData.TokenInterval * worker / workload.Workers);
        await ReadTokensAsync(workload);
    }
}
