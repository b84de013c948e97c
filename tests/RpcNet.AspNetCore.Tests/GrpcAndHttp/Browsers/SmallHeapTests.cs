namespace AspNetCore.Tests.GrpcAndHttp.Browsers;

/// <summary>A limited method frees its slot for slow readers only while that can't fill the heap.</summary>
[Tier(Tier.CI)]
public sealed class SmallHeapTests
{
    private const int HeapMebibytes = MessageLimits.Allocations.SmallHeapMebibytes;
    private const int ResultBytes = 16 << 20;

    private readonly Stacks _stacks = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 300_000)]
    public Task Results_ThatHideTheirMemory_AllArrive() => CappedProcess.RunAsync(HeapMebibytes, async () =>
    {
        _stacks.Open = static () => Stacks.Unseekable(new byte[ResultBytes]);
        await using var deployment = _stacks.CreateDeployment();
        await deployment.StartAsync();
        var client = deployment.Front.Services.GetRequiredService<IArchive>();

        await Task.WhenAll(Enumerable.Range(0, 16).Select(async _ =>
        {
            await using var result = await client.RenderAsync(Token);

            // A slow reader.
            await Task.Delay(500, Token);
            await result.CopyToAsync(Stream.Null, Token);
            Assert.Equal(ResultBytes, result.Position);
        }));
    });

    [Fact(Timeout = 300_000)]
    public Task Files_BesideALargeCache_HoldNoSlot() => CappedProcess.RunAsync(HeapMebibytes, async () =>
    {
        var cache = new byte[70 << 20];
        var path = Path.GetTempFileName();
        await File.WriteAllBytesAsync(path, cache, Token);
        _stacks.Open = () => new RpcFile(File.OpenRead(path), "name");
        await using (var deployment = _stacks.CreateDeployment())
        {
            await deployment.StartAsync();
            var client = deployment.Front.Services.GetRequiredService<IArchive>();

            await using var unread = await client.RenderAsync(Token);
            await using var next = await client.RenderAsync(Token).WaitAsync(TimeSpan.FromSeconds(30), Token);

            Assert.Equal(cache.Length, next.Length);
        }

        File.Delete(path);
    });
}
