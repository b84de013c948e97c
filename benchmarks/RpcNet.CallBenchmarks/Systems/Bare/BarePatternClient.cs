using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Patterns;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The client of <see cref="BareApplication"/>. Callers continue on the thread that reads the connection.</summary>
internal sealed class BarePatternClient : PatternClient
{
    private readonly ConcurrentDictionary<int, Call> _calls = new();
    private readonly IHost _host;
    private readonly BareLink _link;
    private int _lastCall;

    public BarePatternClient(IHost host, BareLink link)
    {
        _host = host;
        _link = link;
        _ = link.ReadAllAsync(OnFrame);
    }

    public override ValueTask DisposeAsync() => new(LoadHost.StopAsync(_host));

    protected override Task EchoAsync() => CallAsync(BareKind.Echo, 1, ReadNote);

    protected override async Task PlayPingPongAsync(Workload workload)
    {
        while (!workload.Stopped)
        {
            var started = Stopwatch.GetTimestamp();
            await EchoAsync();
            workload.Completed(started);
        }
    }

    protected override Task ReadShortStreamAsync() => CallAsync(BareKind.List, PatternData.ShortStreamItems, ReadNote);

    protected override Task ReadTokensAsync(Workload workload) =>
        ReadUntilStoppedAsync(BareKind.Generate, workload, frame => workload.Completed(frame.Number));

    protected override Task ReadPageAsync() =>
        CallAsync(BareKind.Page, 1, static frame => Check(frame.Bytes.ToArray().Length, PatternData.PageBytes));

    protected override Task FindMissingAsync() => CallAsync(BareKind.Find, 1, ReadNote);

    protected override Task ReadFullStreamAsync(Workload workload, Workload.StreamCounter items) =>
        ReadUntilStoppedAsync(BareKind.List, workload, _ => items.Items++);

    protected override Task WaitAsync() => CallAsync(BareKind.Wait, 1, ReadNote);

    protected override async Task DownloadAsync(Workload.StreamCounter mebibytes)
    {
        var buffer = new byte[PatternData.ChunkBytes];
        var before = mebibytes.Items;
        var bytes = 0;
        await CallAsync(BareKind.Download, 1, frame =>
        {
            frame.Bytes.CopyTo(buffer);
            bytes += (int)frame.Bytes.Length;
            mebibytes.Items = before + (bytes >> 20);
        });
        Check(bytes, PatternData.DownloadBytes);
    }

    private static void ReadNote(BareFrame frame) => GC.KeepAlive(new Note(frame.Number, Encoding.UTF8.GetString(frame.Bytes)));

    private Task ReadUntilStoppedAsync(BareKind kind, Workload workload, Action<BareFrame> onItem) =>
        CallAsync(kind, long.MaxValue, frame =>
        {
            ReadNote(frame);
            if (workload.Stopped)
            {
                _ = _link.SendAsync(BareKind.Cancel, frame.Call);
            }
            else
            {
                onItem(frame);
            }
        });

    private Task CallAsync(BareKind kind, long number, Action<BareFrame> onFrame)
    {
        var id = Interlocked.Increment(ref _lastCall);
        var call = new Call(onFrame);
        _calls[id] = call;
        _ = _link.SendAsync(kind, id, number, BareApplication.Text);
        return call.Task;
    }

    private void OnFrame(BareFrame frame)
    {
        var call = _calls[frame.Call];
        call.OnFrame(frame);
        if (frame.Kind == BareKind.End)
        {
            _calls.TryRemove(frame.Call, out _);
            call.SetResult();
        }
    }

    private sealed class Call(Action<BareFrame> onFrame) : TaskCompletionSource
    {
        public Action<BareFrame> OnFrame => onFrame;
    }
}
