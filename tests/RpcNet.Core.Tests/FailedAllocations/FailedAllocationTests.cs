using System.Threading.Channels;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>Fails each place that allocates a buffer in turn, while other calls are open on the same connection.</summary>
[Collection("alone")]
[Tier(Tier.CI)]
public sealed class FailedAllocationTests(ITestOutputHelper output)
{
    /// <summary>What the readers of the four lanes may keep after a burst, with room for the budget's rounding.</summary>
    private const int KeptByLanes = 5 * BufferPool.MaxSmallBytes;

    /// <summary>The buffers of a TCP connection.</summary>
    private static readonly string[] OfConnection = ["FrameSender.Add", "FrameSender.NextBatch", "FrameSender.RunAsync"];

    /// <summary>The buffers of lanes, and of a stream whose type isn't known yet. An engine's stack doesn't name its stream.</summary>
    private static readonly string[] OfLanes =
    [
        "LaneWriter.AppendUrgent", "ServerLane.ReadAsync", "ClientConnection.ReadLaneAsync", "ClientConnection.ReadStreamAsync",
        "ReceivingSide.Keep", "SendingSide.CopyRest", "TcpSendingSide.WriteAsync",
    ];

    [Theory]
    [InlineData("Ngtcp2", true, false)]
    [InlineData("Ngtcp2", false, false)]
    [InlineData("Tcp", true, false)]
    [InlineData("Tcp", false, true)]
    public Task EachPlace_Fails_OtherCallsGoOn(string engine, bool hasSpares, bool compresses) =>
        RunAsync(engine, hasSpares, compresses, isThorough: false);

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Combinations))]
    public Task EachPlace_FailsInEachKindOfCall_OtherCallsGoOn(string engine, bool hasSpares, bool compresses) =>
        RunAsync(engine, hasSpares, compresses, isThorough: true);

    public static MatrixTheoryData<string, bool, bool> Combinations() =>
        new(["Ngtcp2", "Tcp", "SystemNetQuic"], [true, false], [true, false]);

    private static bool IsShared(Workload workload, string place)
    {
        // The readers of lanes call these methods, whose buffers belong to one call.
        if (place.Contains("KeepRequest") || place.Contains("CompleteWith") || place.Contains("LargeResponses.ReadAsync"))
        {
            return false;
        }

        return OfConnection.Any(place.Contains) || (workload.UsesLanes && OfLanes.Any(place.Contains));
    }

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

    private static async Task CheckRoundAsync(MirrorFixture fixture, Workload workload, FailingAllocator allocator, bool hasSpares)
    {
        var failed = await Eventually.Soon(RunRoundAsync(fixture, workload, allocator));
        var place = allocator.Disarm();
        var mayClose = !hasSpares && place is not null && IsShared(workload, place);
        var mayBeUnavailable = mayClose || (!hasSpares && workload == Workload.Connect);
        Assert.True(mayClose || failed.Count <= (place is null ? 0 : 1), $"{failed.Count} calls failed: {failed.FirstOrDefault()}");
        await Eventually.True(() => fixture.Server.CallsInFlight == 0 && fixture.Channel.CallsInFlight == 0);
        foreach (var (id, fault) in failed)
        {
            var isExpected = fault.Status == RpcStatusCode.ResourceExhausted
                || (mayBeUnavailable && fault.Status == RpcStatusCode.Unavailable);
            Assert.True(isExpected, $"{fault.Status}: {fault}");
            Assert.True(fault.MayHaveExecuted || !fixture.Service.WhenStarted(id).IsCompleted, $"The call did run: {fault}");
        }

        if (mayClose)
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

    private async Task RunAsync(string engine, bool hasSpares, bool compresses, bool isThorough)
    {
        using var allocator = new FailingAllocator(hasSpares, depth: isThorough ? 5 : 4);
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
                var error = await Record.ExceptionAsync(() => CheckRoundAsync(fixture, workload, allocator, hasSpares));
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
