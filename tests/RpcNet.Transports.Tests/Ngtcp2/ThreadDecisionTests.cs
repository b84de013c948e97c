using RpcNet.Transports.Ngtcp2.Internal.Endpoints;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>When further I/O threads start, and which connections they get.</summary>
public sealed class ThreadDecisionTests
{
    [Theory]
    [InlineData(100, 1, false)]
    [InlineData(30, 64, false)]
    [InlineData(40, 2, true)]
    public void Loop_IsCrowded_OnlyIfSeveralConnectionsKeepItBusy(uint percent, int connections, bool expected)
    {
        const ulong Step = 1_000_000;
        var load = new LoopLoad();
        var isCrowded = false;
        for (ulong time = 0; time < 4 * LoopLoad.Period; time += Step)
        {
            isCrowded |= load.AddTurn(time, time + (Step * percent / 100), connections);
        }

        Assert.Equal(expected, isCrowded);
    }

    [Fact]
    public void Plan_ForOneBusyConnectionBesideQuietOnes_StartsNoThread() =>
        Assert.Equal(new int[5], ShardPlan.Balance([3, 1000, 0, 1, 2], new int[5], maxThreads: 16));

    [Fact]
    public void Work_FitsOneThread_OnlyIfNoPlanWouldStartASecond()
    {
        var random = new Random(81);
        var fitting = Enumerable.Range(0, 1000)
            .Select(_ => Enumerable.Range(0, random.Next(6)).Select(_ => Math.Floor(1000 * Math.Pow(random.NextDouble(), 4))).ToArray())
            .ToLookup(ShardPlan.FitsOneThread);

        Assert.All(fitting[true], static work => Assert.Equal(new int[work.Length], ShardPlan.Balance(work, new int[work.Length], 16)));
        Assert.All(fitting[false], static work => Assert.Contains(1, ShardPlan.Balance(work, new int[work.Length], 16)));
        Assert.Equal(2, fitting.Count);
    }

    [Fact]
    public void Plan_ForFewBusyConnections_StartsOneThreadForEach() =>
        Assert.Equal([1, 0, 2, 0], ShardPlan.Balance([100, 0, 90, 80], new int[4], maxThreads: 16));

    [Fact]
    public void Plan_ForEqualConnections_IsEven()
    {
        var plan = ShardPlan.Balance([.. Enumerable.Repeat(1.0, 64)], new int[64], maxThreads: 16);
        Assert.All(Enumerable.Range(0, 16), thread => Assert.InRange(plan.Count(t => t == thread), 3, 5));
    }

    [Fact]
    public void Plan_ForAnyWork_NeverGetsWorseAndComesToRest()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var count = random.Next(1, 20);
            double[] work = [.. Enumerable.Range(0, random.Next(1, 80)).Select(_ => Math.Floor(1000 * Math.Pow(random.NextDouble(), 4)))];
            int[] plan = [.. work.Select(_ => random.Next(random.Next(count)))];
            for (var round = 0; round < 5; round++)
            {
                var next = ShardPlan.Balance(work, plan, count);
                Assert.True(Busiest(next) <= Busiest(plan), $"seed {seed}");
                plan = next;
            }

            Assert.Equal(plan, ShardPlan.Balance(work, plan, count));
            Assert.True(Busiest(plan) <= ShardPlan.Tolerance * ((work.Sum() / count) + work.Max()), $"seed {seed}");

            double Busiest(int[] threads) => threads.Zip(work).GroupBy(s => s.First).Max(thread => thread.Sum(s => s.Second));
        }
    }

    [Theory]
    [InlineData(0, 10)]
    [InlineData(1, 10)]
    [InlineData(4, 40)]
    public void HandshakeLimit_GrowsOnlyWithStatedThreads(int ioThreads, int expected)
    {
        var limits = new HandshakeLimits(
            new() { IoThreads = ioThreads, Processors = 16, MaxHalfOpenConnections = 10 }, new LoopClock(TimeProvider.System));
        Assert.Equal(expected, Enumerable.Range(0, 200).Count(_ => limits.TryBegin(provenAddress: null)));
    }
}
