using System.Diagnostics;
using RpcNet.CallBenchmarks.Measuring;
using static RpcNet.CallBenchmarks.Outages.OutageCall;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>The caller's load: reads and writes at a fixed rate, beside long calls and streams that last as long as the load.</summary>
internal sealed class OutageLoad(IOutageCalls calls)
{
    /// <summary>The number of long calls, and also of streams. Their ids are negative.</summary>
    public const int LongCalls = 6;

    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    // Every other call is a write.
    private const int CallsPerSecond = 200;

    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Calls until each server has answered.</summary>
    public async Task WaitForServersAsync(int servers)
    {
        HashSet<int> answered = [];
        while (answered.Count < servers)
        {
            if (await MakeAsync(CallKind.Read, Stopwatch.GetTimestamp(), () => calls.ReadAsync(Deadline)) is { Failure: null } call)
            {
                answered.Add(call.Server);
            }

            await Task.Delay(StartInterval);
        }
    }

    /// <summary>Sends calls for a time, and waits until all have ended.</summary>
    public async Task<OutageCall[]> RunAsync(TimeSpan length)
    {
        var start = Stopwatch.GetTimestamp();
        List<Task<OutageCall>> running = [];
        for (var i = 0; i < LongCalls; i++)
        {
            running.Add(MakeAsync(CallKind.Long, start, () => calls.WorkAsync(-NextId(), length, length + Deadline)));
        }

        for (var i = 0; i < LongCalls; i++)
        {
            running.Add(MakeAsync(CallKind.Stream, start, () => ReadStreamAsync(length)));
        }

        var schedule = new CallSchedule(CallsPerSecond, workers: 1, () => Stopwatch.GetElapsedTime(start) >= length);
        while (await schedule.NextAsync() is { } due)
        {
            if (running.Count % 2 == 0)
            {
                running.Add(MakeAsync(CallKind.Read, due, () => calls.ReadAsync(Deadline)));
            }
            else
            {
                running.Add(MakeAsync(CallKind.Write, due, () => calls.WriteAsync(NextId(), Deadline)));
            }
        }

        return await Task.WhenAll(running);
    }

    private async Task<int> ReadStreamAsync(TimeSpan length)
    {
        var items = (int)(length / OutageWork.ItemInterval);
        var received = await calls.CountAsync(-NextId(), items, length + Deadline).ToListAsync();
        if (!received.SequenceEqual(Enumerable.Range(0, items)))
        {
            throw new InvalidDataException("The stream ended without an error, but items are missing or out of order.");
        }

        return -1;
    }
}
