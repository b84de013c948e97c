using RpcNet.Cluster.Leases;

namespace RpcNet.Cluster.Tests.Leases;

public sealed class LeasePromisesTests
{
    private readonly LeasePromises _promises = new();

    [Fact]
    public void Lease_Promised_IsRefusedToOthersUntilItsDurationIsOver()
    {
        Assert.True(Ask(20, LeaseStep.Take, "a", 1).IsGranted);
        Assert.True(Ask(25, LeaseStep.Renew, "a", 1).IsGranted);

        Assert.All(new[] { LeaseStep.Take, LeaseStep.Renew, LeaseStep.Release }, step => Assert.False(Ask(34.9, step, "b", 2).IsGranted));
        Assert.True(Ask(35, LeaseStep.Take, "b", 2).IsGranted);
    }

    [Fact]
    public void Requests_ThatComeAfterTheirRelease_AreRefused()
    {
        Ask(20, LeaseStep.Release, "a", 5);

        Assert.False(Ask(20, LeaseStep.Take, "a", 5).IsGranted);
        Assert.False(Ask(20, LeaseStep.Renew, "a", 5).IsGranted);
        Assert.True(Ask(20, LeaseStep.Take, "a", 6).IsGranted);
        Assert.False(Ask(20, LeaseStep.Release, "a", 5).IsGranted);
    }

    [Fact]
    public void Member_JustStarted_IsInformedByARenewalOrByTime()
    {
        Assert.False(Ask(1, LeaseStep.Take, "a", 1).IsInformed);
        Assert.True(Ask(10, LeaseStep.Take, "a", 1, name: "other").IsInformed);
        Assert.True(Ask(2, LeaseStep.Renew, "a", 1).IsInformed);
    }

    private LeaseAnswer Ask(double seconds, LeaseStep step, string holder, long fence, string name = "job") =>
        _promises.Answer(TimeSpan.FromSeconds(seconds), new LeaseRequest(step, name, new LeaseRecord(holder, fence, 1, TimeSpan.FromSeconds(10))));
}
