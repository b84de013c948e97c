using RpcNet.Cli.Cluster;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Tests;

/// <summary>When <c>drain --wait</c> ends.</summary>
public sealed class DrainProgressTests
{
    /// <summary>A number is the calls of a draining member. The outcome must come with the last reading, and no earlier.</summary>
    [Theory]
    [InlineData("0 0", true, "a has finished its calls")]
    [InlineData("2 0 1 0 0", true, "a has finished its calls")]
    [InlineData("alive alive 0 0", true, "a has finished its calls")]
    [InlineData("0 silent silent 0 0", true, "a has finished its calls")]
    [InlineData("job job job 0 0", true, "a has finished its calls")]
    [InlineData("1 gone", true, "a has left the cluster")]
    [InlineData("1 failed", false, "a failed while it was draining")]
    [InlineData("1 alive", false, "a gets calls again: it was resumed or restarted")]
    public void Wait_EndsWithTheLastReading(string readings, bool hasEnded, string text)
    {
        var progress = new DrainProgress("id");
        var outcomes = readings.Split(' ').Select(reading => progress.Next(ClusterView.Empty.Apply(new ClusterUpdate
        {
            Observer = "d",
            Traffic = new Traffic(),
            Members = reading == "gone" ? [] :
            [
                new MemberInfo
                {
                    Id = "id",
                    Name = "a",
                    State = reading == "failed" ? MemberState.Failed : MemberState.Alive,
                    IsDraining = reading != "alive",
                    InFlight = int.TryParse(reading, out var calls) ? calls : 0,
                    Problem = reading == "silent" ? "it doesn't answer in time" : null,
                    Singletons = [new() { Name = "Nightly", FencingNumber = reading == "job" ? 7 : null }],
                },
            ],
        }))).ToList();
        Assert.Equal([.. outcomes[..^1].Select(static _ => ((bool, string)?)null), (hasEnded, text)], outcomes);
    }
}
