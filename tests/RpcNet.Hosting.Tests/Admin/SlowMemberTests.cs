using RpcNet.Hosting.Admin;
using RpcNet.Statistics;

namespace RpcNet.Hosting.Tests.Admin;

public sealed class SlowMemberTests
{
    private const int Clusters = 300;

    [Theory]
    [InlineData(3, 2, 12, 5)]
    [InlineData(3, 12, 50, 50)]
    [InlineData(2, 3, 20, 20)]
    [InlineData(30, 3, 20, 10)]
    public void Member_FourTimesSlower_IsNearlyAlwaysFound(int members, double spread, int calls, int slowCalls)
    {
        var random = new Random(1);

        var found = Enumerable.Range(0, Clusters).Count(_ => Describe(
            [Draw(random, "slow", slowCalls, 20, spread), .. Enumerable.Range(1, members - 1).Select(i => Draw(random, $"w{i}", calls, 5, spread))])
            .Any(static p => p.StartsWith("slow is ", StringComparison.Ordinal)));

        Assert.InRange(found, 0.95 * Clusters, Clusters);
    }

    [Theory]
    [InlineData(12, 2)]
    [InlineData(12, 6)]
    [InlineData(1000, 10)]
    [InlineData(1000, 50)]
    public void EqualMembers_WithJobsOfManySizes_AreHardlyEverCalledSlow(double spread, int calls)
    {
        var random = new Random(2);

        var accused = Enumerable.Range(0, Clusters)
            .Count(_ => Describe([.. Enumerable.Range(0, 3).Select(i => Draw(random, $"w{i}", calls, 5, spread))]).Count > 0);

        Assert.InRange(accused, 0, 0.01 * Clusters);
    }

    [Fact]
    public void Member_IsComparedOnlyWithWorkingPeersOfItsRole()
    {
        var random = new Random(3);
        var normal = Draw(random, "a", 100, 8, 1);
        var fast = Draw(random, "b", 100, 2, 1);

        Assert.Equal(["a is 4 times slower than its peers: jobs/Run usually takes 8.4 s there, and 2.1 s elsewhere"], Describe([normal, fast]));
        Assert.Empty(Describe([normal, fast with { Member = "gpu" }]));
        Assert.Empty(Describe([normal, fast with { Calls = new() { [RpcStatusCode.InvalidArgument] = 100 } }]));
        Assert.Empty(Describe([Draw(random, "a", 100, 0.001, 1), Draw(random, "b", 100, 0.0001, 1)]));
    }

    private static MethodTraffic Draw(Random random, string member, int calls, double shortestSeconds, double spread) => new()
    {
        Member = member,
        Method = "jobs/Run",
        Interval = TimeSpan.FromMinutes(5),
        Calls = { [RpcStatusCode.Ok] = calls },
        Durations = Enumerable.Range(0, calls)
            .CountBy(_ => DurationHistogram.BucketOf(TimeSpan.FromSeconds(shortestSeconds * Math.Pow(spread, random.NextDouble()))))
            .ToDictionary(static b => b.Key, static b => (long)b.Value),
    };

    private static List<string> Describe(List<MethodTraffic> rows) => [.. SlowMembers.Describe(ClusterView.Empty.Apply(new()
    {
        Observer = "",
        Members = rows.ConvertAll(static r => new MemberInfo { Id = r.Member, Name = r.Member, Tags = { ["role"] = r.Member == "gpu" ? "gpu" : "cpu" } }),
        Traffic = new() { Methods = rows },
    }))];
}
