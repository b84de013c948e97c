using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>A worker gets three times its capacity from its first call on. The time until control acts counts too.</summary>
[Tier(Tier.CI)]
public sealed class OverloadHelpTests
{
    private const double Seconds = 40;
    private const double Work = 0.1;
    private const int Size = 2;
    private const double Rate = 3 * Size / Work;

    [Theory]
    [InlineData(JobKind.Converse, true)]
    [TierData(Tier.Nightly, JobKind.Upload, false)]
    [TierData(Tier.Nightly, JobKind.Write, false)]
    [TierData(Tier.Nightly, JobKind.Write, true)]
    [TierData(Tier.Nightly, JobKind.Download, false)]
    [TierData(Tier.Nightly, JobKind.Upload, true)]
    [TierData(Tier.Nightly, JobKind.Converse, false)]
    [TierData(Tier.Nightly, JobKind.Download, true)]
    public Task Pool_Overloaded_KeepsMostOfItsCapacity(JobKind kind, bool cancels) =>
        AssertHelpAsync(new(new Request(0, Work, kind, cancels).Scatter(Rate, Seconds, new Random(1)), Dependencies.Pool(Size)));

    [Theory]
    [TierData(Tier.Nightly, false)]
    [TierData(Tier.Nightly, true)]
    public Task Processor_Overloaded_KeepsMostOfItsCapacity(bool cancels) =>
        AssertHelpAsync(new(new Request(0, Work, Cancels: cancels).Scatter(Rate, Seconds, new Random(1)), Dependencies.Processor(Size)));

    [Theory]
    [InlineData(0.0)]
    [TierData(Tier.Nightly, 0.01)]
    public Task Pool_WithAFifthOfCacheHits_KeepsMostOfItsCapacity(double hitSeconds)
    {
        var requests = new Request(0, Work).Scatter(Rate / 0.8, Seconds, new Random(1), cacheHits: 0.2)
            .ConvertAll(r => r.IsCacheHit ? r with { Work = hitSeconds } : r);

        return AssertHelpAsync(new(requests, Dependencies.Pool(Size)));
    }

    [Theory]
    [InlineData(false)]
    [TierData(Tier.Nightly, true)]
    public async Task Handler_CallingItsOwnOverloadedMethod_DoesNotHang(bool cancels)
    {
        // A job's id is the index of its request, so every nested call has the id 0.
        var inner = new Request(0, Work);
        var outer = new Request(0, 0, Cancels: cancels);
        List<Request> requests = [inner, .. outer.Repeat(Rate, until: 8), .. (outer with { At = 8 }).Repeat(rate: 5, until: 18)];
        var workload = new Workload(requests, bed =>
        {
            var pool = Dependencies.Pool(Size)(bed);
            var self = bed.Deployment.Client(TargetKind.Address);
            return (request, token) => request == inner ? pool(request, token) : self.RunAsync(new Job(Id: 0), token);
        });

        var run = await workload.AssertNoHarmAsync(disturbedUntil: 8);

        Assert.Contains(run.Events, static e => e.Id == OverloadEvents.Trial);
        Assert.DoesNotContain(run.Results, static r => r.Request.At >= 14 && !r.IsAnswered);
    }

    private static async Task AssertHelpAsync(Workload workload)
    {
        var on = await workload.RunAsync();
        var share = on.UsefulWork / (Size * Seconds);
        Workload.Report($"{share:P0} of the capacity");
        Assert.InRange(share, 0.8, 1.05);

        if (TestRun.IsNightly)
        {
            var off = await workload.RunAsync(hasControl: false);
            Workload.Report($"{off.UsefulWork / (Size * Seconds):P0} of the capacity");
            Assert.InRange(off.Answers, 0, on.Answers);
            Assert.InRange(off.UsefulWork, 0, on.UsefulWork / 2);
        }
    }
}
