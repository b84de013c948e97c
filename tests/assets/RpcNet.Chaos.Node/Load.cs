using System.Text.Json;

namespace RpcNet.Chaos.Node;

/// <summary>Starts calls at a fixed rate, whether or not earlier calls have ended, and prints each outcome.</summary>
internal sealed class Load(IWork client)
{
    private const int SmallBytes = 200;
    private const int LargeBytes = 1_500_000;
    private const int SlowMilliseconds = 4000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    // Far longer than any fault, and shorter than PauseTimeout.
    private readonly IWork _work = client.WithTimeout(TimeSpan.FromSeconds(30));

    public async Task RunAsync(Random random, Task stop)
    {
        // An agent connects some time after its hub has started.
        while (!stop.IsCompleted && await FindFailureAsync(0, CallKind.Read) is { } failure)
        {
            Console.WriteLine($"waiting for the server: {failure}");
            await Task.Delay(TimeSpan.FromMilliseconds(200));
        }

        List<Task> calls = [];
        using var timer = new PeriodicTimer(Interval);
        while (!stop.IsCompleted && await timer.WaitForNextTickAsync())
        {
            calls.Add(ReportAsync(calls.Count + 1, ChooseKind(random)));
        }

        await Task.WhenAll(calls);
    }

    private static CallKind ChooseKind(Random random) => random.Next(100) switch
    {
        < 30 => CallKind.Read,
        < 73 => CallKind.Write,
        < 76 => CallKind.LargeWrite,
        < 82 => CallKind.SlowWrite,
        < 88 => CallKind.Download,
        < 94 => CallKind.Upload,
        _ => CallKind.Echo,
    };

    private async Task ReportAsync(int id, CallKind kind)
    {
        var start = Environment.TickCount64;
        var failure = await FindFailureAsync(id, kind);
        var call = new Call(id, kind, start, Environment.TickCount64, failure);
        Console.WriteLine($"call {JsonSerializer.Serialize(call)}");
    }

    private async Task<string?> FindFailureAsync(int id, CallKind kind)
    {
        try
        {
            await CallAsync(id, kind);
            return null;
        }
        catch (RpcFaultException e)
        {
            return $"{e.Status}: {e.Message}";
        }
    }

    private Task CallAsync(int id, CallKind kind) => kind switch
    {
        CallKind.Read => ReadAsync(id),
        CallKind.Write => WriteAsync(id, SmallBytes, 0),
        CallKind.LargeWrite => WriteAsync(id, LargeBytes, 0),
        CallKind.SlowWrite => WriteAsync(id, SmallBytes, SlowMilliseconds),
        CallKind.Download => Items.CheckStream(id, _work.DownloadAsync(id)).CountAsync().AsTask(),
        CallKind.Upload => _work.UploadAsync(id, Items.CreateStream(id)),
        _ => Items.CheckStream(id, _work.EchoAsync(id, Items.CreateStream(id))).CountAsync().AsTask(),
    };

    private async Task ReadAsync(int id)
    {
        if (await _work.ReadAsync(id) != id)
        {
            Console.WriteLine($"wrong {id}: the answer is that of another call");
        }
    }

    private async Task WriteAsync(int id, int length, int milliseconds) =>
        Items.Check(id, 0, length, await _work.WriteAsync(id, Items.Create(id, 0, length), milliseconds));
}
