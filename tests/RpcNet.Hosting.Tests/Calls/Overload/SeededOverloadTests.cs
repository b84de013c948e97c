using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>Disturbs a method that can run any number of calls at once. To repeat one seed, set RPCNET_SEEDS.</summary>
[Tier(Tier.CI)]
public sealed class SeededOverloadTests
{
    private static readonly JobKind[] Kinds = [JobKind.Write, JobKind.Download, JobKind.Upload, JobKind.Converse];

    private enum Disturbance
    {
        Hang,
        Step,
        Ramp,
        Pause,
        Partition,
        Surge,
    }

    public static TheoryData<int> Seeds => new(TestRun.Seeds(fast: 6, slow: 1000));

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Control_InADrawnDisturbance_DoesNoHarm(int seed)
    {
        // Consecutive seeds take turns, so that a short run has every disturbance.
        var disturbance = (Disturbance)(seed % Enum.GetValues<Disturbance>().Length);

        // Random gives correlated values for consecutive seeds.
        var random = new Random(new Random(seed).Next() ^ seed);
        double Draw(double least, double most) => least + ((most - least) * random.NextDouble());
        var rate = Math.Exp(Draw(Math.Log(2), Math.Log(80)));
        var latency = Draw(0.01, 0.9) * Request.UsualTimeout;
        var spread = random.Next(5) / 4.0;
        var call = new Request(0, latency, Kinds[random.Next(Kinds.Length)], Cancels: random.Next(2) == 0);
        var from = Draw(0, 15);
        var until = from + Draw(0.5, 15);
        var slowdown = Draw(0.9, 3) * Request.UsualTimeout / latency;
        Workload.Report($"{disturbance} from {from:F1} to {until:F1} s, {rate:F1} calls a second of {latency:F2} s ± {spread:P0}, "
            + $"slowdown {slowdown:F1}, {call.Kind}, cancels: {call.Cancels}");

        var shortEnd = until + (10 * Request.UsualTimeout);
        var requests = call.Scatter(rate, shortEnd, random);
        if (disturbance == Disturbance.Surge)
        {
            requests.AddRange((call with { At = from }).Scatter(rate * Draw(1, 5), until, random));
        }

        var dependency = disturbance switch
        {
            Disturbance.Hang => Dependencies.Hang(from, until),
            Disturbance.Step => Dependencies.Step(from, until, slowdown),
            Disturbance.Ramp => Dependencies.Ramp(from, until, slowdown),
            _ => Dependencies.Healthy,
        };
        var workload = new Workload(requests.ConvertAll(Vary), dependency)
        {
            Disturb = bed => InterruptAsync(bed, disturbance, from, until),
        };

        // A run without a trial loses nothing. A trial's cost counts against five minutes of calls after the disturbance.
        var run = await workload.RunAsync();
        if (run.Events.Any(static e => e.Id == OverloadEvents.Trial))
        {
            workload.Requests.AddRange((call with { At = shortEnd }).Scatter(rate, until + 300, random).ConvertAll(Vary));
            run = await workload.RunAsync();
        }

        await workload.AssertNoHarmAsync(until, run);

        Request Vary(Request request) => request with { Work = latency * Draw(1 - spread, 1 + spread) };
    }

    private static async Task InterruptAsync(Testbed bed, Disturbance disturbance, double from, double until)
    {
        var cluster = bed.Deployment.Cluster;
        var worker = bed.Deployment.Workers[0];
        await bed.AdvanceToAsync(from);
        if (disturbance == Disturbance.Pause)
        {
            await cluster.PauseAsync(worker.Name);
            await bed.AdvanceToAsync(until);
            await cluster.ResumeAsync(worker.Name);
        }
        else if (disturbance == Disturbance.Partition)
        {
            await bed.Deployment.CutOffAsync(worker);
            await bed.AdvanceToAsync(until);
            await cluster.HealAsync();
        }
    }
}
