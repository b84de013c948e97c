namespace RpcNet.Coordination.Tests.Singletons;

/// <summary>Accidents that follow each other before the cluster has recovered.</summary>
public sealed class SeededLeaseTests
{
    private static readonly int[] Range = Array.ConvertAll(
        (Environment.GetEnvironmentVariable("RPCNET_SEEDS") ?? (Environment.GetEnvironmentVariable("RPCNET_TESTS") == "all" ? "1-300" : "1-4")).Split('-'), int.Parse);

    public static TheoryData<int> Seeds => new(Enumerable.Range(Range[0], Range[^1] - Range[0] + 1));

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Job_ThroughAccidents_NeverOverlaps_AndRunsInTheEnd(int seed)
    {
        var (random, store) = (new Random(unchecked(seed * 1_000_003)), seed % 4 == 0 ? Store.Outside : Store.Quorum);
        await using var jobs = await new JobCluster(store, seed).StartAsync(random.Next(2, 7));
        var (members, isSplit) = (jobs.Members, false);
        for (var step = 0; step < 8; step++)
        {
            var victim = random.Next(2) == 0 && jobs.Holder is { } holder ? holder : random.GetItems(members.Running.ToArray(), 1)[0];
            var seconds = random.GetItems([0, 0.3, 2, 6, 9, 14], 1)[0];

            // A seed that restarts behind a partition begins a second cluster, which the quorum's guarantee leaves out.
            var accident = random.Next(isSplit && victim == "a" && store == Store.Quorum ? 2 : 0, 9);
            members.Tell($"accident {accident} at {victim}, for {seconds} s");
            await (accident switch
            {
                0 => RestartAsync(jobs.KillAsync(victim)),
                1 => RestartAsync(members.Cluster.StopAsync(victim)),
                2 => jobs.PauseAsync(victim, seconds),
                3 or 4 => SplitAsync([victim, .. members.Running.Where(m => m != victim && random.Next(3) == 0).Skip(members.Running.Count() > 3 ? 0 : 9).Take(1)]),
                5 => jobs.AddAsync(),
                6 => members.DrainAsync(victim, random.Next(2) == 0),
                7 when victim != "a" && members.Running.Count() > 2 => members.Cluster.StopAsync(victim),
                _ => HealAsync(),
            });
            await members.AdvanceAsync(random.GetItems([0.1, 1, 5, 12], 1)[0]);

            async Task RestartAsync(Task ending)
            {
                await ending;
                await members.AdvanceAsync(seconds);
                await members.Cluster.StartAsync(victim);
                await members.AdvanceAsync(victim == "a" ? 8 : 0);
            }
        }

        await HealAsync();
        foreach (var member in members.Running)
        {
            await members.DrainAsync(member, isDraining: false);
        }

        await members.AdvanceAsync(10);
        await members.AdvanceUntilAsync(() => jobs.Holder is not null, 90);
        jobs.AssertNoOverlap();

        Task SplitAsync(string[] side)
        {
            members.Tell($"cut off {string.Join(' ', side)}");
            isSplit = true;
            jobs.Outside.OutageOf = member => side.Contains(member) ? Outage.Hangs : Outage.None;
            return members.CutOffAsync(side);
        }

        Task HealAsync()
        {
            isSplit = false;
            jobs.Outside.OutageOf = static _ => Outage.None;
            return members.Cluster.HealAsync();
        }
    }
}
