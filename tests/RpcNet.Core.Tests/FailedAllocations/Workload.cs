namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>Calls of one kind that check their results.</summary>
/// <param name="Calls">The number of concurrent calls.</param>
internal sealed record Workload(string Name, Func<MirrorFixture, int, Task> CallAsync, int Calls = 1)
{
    private const int Tiny = 10;

    /// <summary>Just fits a lane.</summary>
    private const int Inline = 15_000;

    /// <summary>Needs more than a spare buffer, than a reader keeps, and than a stream's first window.</summary>
    private const int Large = 300_000;

    private const int Items = 2;

    /// <summary>Enough to grow a lane's queue beyond a spare buffer.</summary>
    private const int Burst = 24;

    public static Workload Connect { get; } = new("connect", ConnectAsync);

    public static Workload[] All { get; } =
    [
        new("tiny unary", (f, id) => ResizeAsync(f.Client, id, Tiny, Tiny)),
        new("inline unary", (f, id) => ResizeAsync(f.Client, id, Inline, Inline)),
        new("large response", (f, id) => ResizeAsync(f.Client, id, Tiny, Large)),
        new("large unary", (f, id) => ResizeAsync(f.Client, id, Large, Large)),
        new("burst of requests", (f, id) => ResizeAsync(f.Client, id, Inline, Tiny), Burst),
        new("burst of responses", (f, id) => ResizeAsync(f.Client, id, Tiny, Inline), Burst),
        new("burst of faults", (f, id) => FailAsync(f, id, Tiny), Burst),
        new("fault on a stream", (f, id) => FailAsync(f, id, 2 * Inline)),
        new("cancellation", CancelAsync),
        .. Streams(Tiny),
        .. Streams(Large),
        Connect,
    ];

    public static async Task ResizeAsync(IMirror client, int id, int request, int response) =>
        Mirror.Check(await client.ResizeAsync(id, Mirror.Data(request), response), response);

    private static Workload[] Streams(int size) =>
    [
        new($"upload of {size}", (f, id) => UploadAsync(f, id, size)),
        new($"download of {size}", (f, id) => ReadAsync(f.Client.DownloadAsync(id, size, Items), size)),
        new($"echo of {size}", (f, id) => ReadAsync(f.Client.EchoAsync(id, Mirror.Items(size, Items)), size)),
        new($"Stream of {size}", (f, id) => CopyAsync(f, id, size)),
    ];

    private static async Task UploadAsync(MirrorFixture fixture, int id, int size) =>
        Assert.Equal(Items * size, await fixture.Client.UploadAsync(id, Mirror.Items(size, Items)));

    private static async Task ReadAsync(IAsyncEnumerable<byte[]> items, int size)
    {
        var count = 0;
        await foreach (var item in items)
        {
            Mirror.Check(item, size);
            count++;
        }

        Assert.Equal(Items, count);
    }

    private static async Task CopyAsync(MirrorFixture fixture, int id, int size)
    {
        await using var result = await fixture.Client.CopyAsync(id, new MemoryStream(Mirror.Data(size)));
        var copy = new MemoryStream();
        await result.CopyToAsync(copy);
        Mirror.Check(copy.ToArray(), size);
    }

    private static async Task FailAsync(MirrorFixture fixture, int id, int size)
    {
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => fixture.Client.FailAsync(id, Mirror.Data(size)).AsTask());
        if (fault.Status != RpcStatusCode.NotFound)
        {
            throw fault;
        }
    }

    private static async Task CancelAsync(MirrorFixture fixture, int id)
    {
        using var source = new CancellationTokenSource();
        var call = fixture.Client.HoldAsync(id, source.Token).AsTask();
        await Task.WhenAny(call, fixture.Service.WhenStarted(id));
        await source.CancelAsync();
        if (await Assert.ThrowsAnyAsync<Exception>(() => call) is not OperationCanceledException and var failure)
        {
            throw failure;
        }
    }

    private static async Task ConnectAsync(MirrorFixture fixture, int id)
    {
        await using var channel = fixture.CreateChannel();
        await ResizeAsync(channel.CreateClient<IMirror>(), id, Tiny, Tiny);
    }
}
