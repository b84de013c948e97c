using System.Threading.Channels;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>Fails each place that allocates a buffer in turn, while other calls are open on the same connection.</summary>
/// <remarks>The connection may close. No call may hang, or be reported as not run although it has run.</remarks>
[Collection("alone")]
[Tier(Tier.CI)]
public sealed class FailedAllocationTests(ITestOutputHelper output)
{
    /// <summary>What the readers of the four lanes may keep after a burst, with room for the budget's rounding.</summary>
    private const int KeptByLanes = 5 * BufferPool.MaxSmallBytes;

    [Theory]
    [InlineData("Ngtcp2", false)]
    [InlineData("Tcp", true)]
    public Task EachPlace_Fails_AndEveryCallEnds(string engine, bool compresses) => RunAsync(engine, compresses, isThorough: false);

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Combinations))]
    public Task EachPlace_FailsInEachKindOfCall_AndEveryCallEnds(string engine, bool compresses) =>
        RunAsync(engine, compresses, isThorough: true);

    public static MatrixTheoryData<string, bool> Combinations() => new(["Ngtcp2", "Tcp", "SystemNetQuic"], [true, false]);

    /// <summary>Runs the workload with one failure. Returns the calls that failed, bystanders included.</summary>
    private static async Task<List<FailedCall>> RunRoundAsync(MirrorFixture fixture, Workload workload, FailingAllocator allocator)
    {
        var input = Channel.CreateUnbounded<byte[]>();
        var (heldId, uploadId) = (0, 0);
        Task<FailedCall?>[] bystanders =
        [
            fixture.RunAsync(id => fixture.Client.HoldAsync(heldId = id).AsTask()),
            fixture.RunAsync(async id => Assert.Equal(100, await fixture.Client.UploadAsync(uploadId = id, input.Reader.ReadAllAsync()))),
        ];
        await Task.WhenAll(fixture.Service.WhenStarted(heldId), fixture.Service.WhenStarted(uploadId));

        allocator.Arm();
        var calls = await Task.WhenAll(
            Enumerable.Range(0, workload.Calls).Select(_ => fixture.RunAsync(id => workload.CallAsync(fixture, id))));
        allocator.Disarm();

        // The bystanders were quiet so far, because their frames could hide a call that hangs.
        fixture.Service.Release(heldId);
        input.Writer.TryWrite(Mirror.Data(100));
        input.Writer.Complete();
        return [.. calls.Concat(await Task.WhenAll(bystanders)).OfType<FailedCall>()];
    }

    private static async Task CheckRoundAsync(MirrorFixture fixture, Workload workload, FailingAllocator allocator)
    {
        var failed = await Eventually.Soon(RunRoundAsync(fixture, workload, allocator));
        var place = allocator.Disarm();
        Assert.True(place is not null || failed.Count == 0, $"{failed.Count} calls failed: {failed.FirstOrDefault()}");
        await Eventually.True(() => fixture.Server.CallsInFlight == 0 && fixture.Channel.CallsInFlight == 0);
        foreach (var (id, fault) in failed)
        {
            Assert.True(fault.Status is RpcStatusCode.ResourceExhausted or RpcStatusCode.Unavailable, $"{fault.Status}: {fault}");
            Assert.True(fault.MayHaveExecuted || !fixture.Service.WhenStarted(id).IsCompleted, $"The call did run: {fault}");
        }

        if (place is not null)
        {
            await Eventually.True(
                async () => await fixture.RunAsync(id => Workload.ResizeAsync(fixture.Client, id, 1, 1)) is null,
                static () => "The channel doesn't connect again.");

            // The connection may still be about to close, which must not hit the next round.
            await Eventually.Soon(fixture.ReplaceChannelAsync());
        }

        await Eventually.True(() => fixture.Budget.Windows == 0);
        Assert.DoesNotContain(fixture.Log.Entries, static e => e.Text.Contains("violat"));
    }

    private async Task RunAsync(string engine, bool compresses, bool isThorough)
    {
        using var allocator = new FailingAllocator(depth: isThorough ? 5 : 4);
        await using var fixture = await MirrorFixture.StartAsync(engine, compresses);
        var idle = fixture.Budget.Used;
        var places = new HashSet<string>();
        foreach (var workload in Workload.All)
        {
            if (isThorough)
            {
                allocator.Reset();
            }

            // Some places depend on timing, so a round without a failure doesn't prove that none is left.
            for (var quietRounds = 0; quietRounds < (isThorough ? 3 : 1);)
            {
                var error = await Record.ExceptionAsync(() => CheckRoundAsync(fixture, workload, allocator));
                var place = allocator.Disarm();
                Assert.True(error is null, $"{workload.Name}, after a failure at {place}: {error}");
                if (place is null)
                {
                    quietRounds++;
                }
                else if (places.Add(place))
                {
                    output.WriteLine($"{workload.Name}: {place}");
                }
            }
        }

        Assert.True(places.Count >= 30, $"Only {places.Count} places were found.");
        await Eventually.True(() => fixture.Budget.Used <= idle + KeptByLanes);
        await Eventually.Soon(fixture.Channel.DisposeAsync());
        await Eventually.True(() => fixture.Budget is { Used: 0, Windows: 0 });
    }
}
