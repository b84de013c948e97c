using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>Calls, and what their handlers wait for. Each run gets the same calls and a new dependency.</summary>
internal sealed record Workload(List<Request> Requests, Func<Testbed, Dependency> CreateDependency)
{
    /// <summary>Calls that start together can overtake each other, so two runs may differ by a few network hops.</summary>
    private const double WaitTolerance = 0.01;

    /// <summary>Acts on the hosts or the network while the calls are made.</summary>
    public Func<Testbed, Task> Disturb { get; init; } = static _ => Task.CompletedTask;

    public static void Report(string figure) => TestContext.Current.TestOutputHelper!.WriteLine(figure);

    public async Task<Run> RunAsync(bool hasControl = true)
    {
        await using var deployment = new Deployment();
        var run = await new Testbed(deployment).RunAsync(this, hasControl);
        Report($"Control {(hasControl ? "on" : "off")}: {run}");
        return run;
    }

    /// <summary>
    /// Runs with overload control and without. Control must keep 99 % of the answers. Three timeouts after the
    /// disturbance has ended, it must refuse and delay nothing.
    /// </summary>
    /// <returns>The run with control.</returns>
    public async Task<Run> AssertNoHarmAsync(double disturbedUntil, Run? on = null)
    {
        on ??= await RunAsync();
        var off = await RunAsync(hasControl: false);

        var calmFrom = disturbedUntil + (3 * Request.UsualTimeout);
        var later = on.Results.Zip(off.Results).Where(p => p.First.Request.At >= calmFrom).ToList();
        var harmed = later.FindAll(static p => p.First.IsRefused || p.First.Wait > p.Second.Wait + WaitTolerance);
        Assert.Empty(off.Events);
        Assert.True(on.Answers >= 0.99 * off.Answers, $"{on.Answers} answers with control, {off.Answers} without.");
        Assert.Contains(later, static p => p.First.IsAnswered);
        Assert.True(harmed.Count == 0, $"{harmed.Count} calls were refused or delayed, up to {harmed.LastOrDefault().First}.");
        return on;
    }
}
