using System.Diagnostics;
using RpcNet.Hosting.Admin;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>An operator sees and cancels a call, through whichever door it has come.</summary>
public sealed class OperatorTests
{
    public static TheoryData<Door> All => DoorMatrixTests.All;

    [Theory(Timeout = 90_000)]
    [MemberData(nameof(All))]
    public async Task Call_IsListedWithItsUserAndTrace_AndFailsWhenCancelled(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        var meter = deployment.Worker.Services.GetRequiredService<CallMeter>();
        var admin = deployment.Front.Services.GetRequiredService<IAdminService>();
        var worker = deployment.Worker.Services.GetRequiredService<RpcNet.Cluster.IClusterMembership>().Local.Id.Value;
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            deployment.Script.OnCall = async (_, token) =>
            {
                started.SetResult(Activity.Current?.TraceId.ToHexString());
                await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            };
            using var request = new Activity("request").Start();
            var calling = deployment.CallAsync(door, call.As("alice"));
            var trace = await started.Task;

            var listed = Assert.Single(meter.ReadCalls(worker).Running);
            await admin.CancelAsync(new() { Member = worker, Call = listed.Id });

            Assert.NotNull(trace);
            Assert.Equal(("alice", trace), (listed.User, listed.TraceId));
            var outcome = await calling;
            Assert.Equal(RpcStatusCode.Cancelled, outcome.Status);

            // HTTP shows the text of no server-side failure.
            Assert.Equal(!door.IsHttp(), outcome.Text?.StartsWith("An operator cancelled", StringComparison.Ordinal) == true);
            await Eventually.True(() => meter.ReadCalls(worker).Failed.Exists(f => (f.Id, f.User, f.TraceId) == (listed.Id, "alice", trace)));
        }
    }
}
