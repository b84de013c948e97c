using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>What the caller learns about a call, besides its response.</summary>
public sealed class OutcomeTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task Callbacks_OfEveryKindOfCall_HaveTheCallersAmbientData(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        d.OnJob = static (_, _, _) =>
        {
            Context.ResponseMetadata.Add("first", "1");
            Context.Trailers.Add("last", "2");
            return Task.CompletedTask;
        };
        var ambient = new AsyncLocal<Job>();
        List<Job?> seen = [];
        var client = d.Client(kind).WithCallOptions(
            new RpcCallOptions { OnResponseMetadata = _ => seen.Add(ambient.Value), OnTrailers = _ => seen.Add(ambient.Value) });
        var jobs = JobKinds.SelectMany(static job => new[] { new Job(job, Throws: true), new Job(job) }).ToList();

        await d.RepeatAsync(jobs.Count, i =>
        {
            ambient.Value = jobs[i];
            return client.RunAsync(jobs[i]);
        });

        Assert.Equal(jobs.SelectMany(static job => new[] { job, job }), seen);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Fault_TheHandlerThrows_NamesItsServer(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        d.AfterJob = static (_, _, _) => throw new InvalidOperationException("After the first item.");
        var client = d.Client(kind);
        foreach (var job in JobKinds.SelectMany(static job => new[] { new Job(job, Throws: true), new Job(job) }))
        {
            var fault = await d.FaultAsync(() => client.RunAsync(job));

            var worker = d.Workers.Single(w => w.Name == d.Runs.Last().Worker);
            var name = kind is TargetKind.Cluster or TargetKind.Director ? $"{worker.Name} at " : "";
            Assert.Contains("See the server's log for the reason. (RpcNet server: ", fault.Message);
            Assert.Contains(kind == TargetKind.Agents ? worker.Name : $"{name}{worker.Node.Address})", fault.Message);
        }
    }
}
