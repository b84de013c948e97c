using System.Net;
using RpcNet.Memory;

namespace RpcNet.Transports.Tests;

public sealed class ReceiveBudgetTests
{
    private const int Share = 64 * 1024;
    private const int StreamWindow = 1 << 20;
    private const int ConnectionWindow = 16 << 20;

    private TransportListenerOptions Options { get; } = new()
    {
        Memory = MemoryBudget.Create(1L << 40),
        EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
        ApplicationProtocols = [new("test")],
        Tls = new TlsServerOptions { SelectIdentity = _ => null },
        StreamReceiveWindow = StreamWindow,
        ConnectionReceiveWindow = ConnectionWindow,
    };

    [Fact]
    public void Windows_OfAllConnections_ShareAQuarterOfTheMemoryBudget()
    {
        var memory = Options.Memory = MemoryBudget.Create(48 << 20);
        List<ReceiveBudget> connections = [];

        Grow(streams: 100, TimeSpan.FromSeconds(5));
        Assert.Equal(StreamWindow, Grow(streams: 1, TimeSpan.Zero));
        Assert.Equal(Share, Grow(streams: 100, TimeSpan.Zero));
        Assert.InRange(memory.Windows, 11 << 20, 12 << 20);

        connections.ForEach(static c => c.Close());
        Assert.Equal(0, memory.Windows);
        memory.Add(24 << 20);
        Assert.Equal(Share, Grow(streams: 1, TimeSpan.Zero));

        int Grow(int streams, TimeSpan elapsed)
        {
            var allowance = 0;
            for (var i = 0; i < streams; i++)
            {
                allowance = Share;
                connections.Add(new ReceiveBudget(Options));
                connections[^1].Renew(ref allowance, Share, elapsed: elapsed);
            }

            return allowance;
        }
    }

    [Fact]
    public void Renew_FirstRead_GivesTheWholeStreamWindow()
    {
        var budget = new ReceiveBudget(Options);
        var allowance = budget.Share;
        Assert.Equal(StreamWindow - Share + 1000, budget.Renew(ref allowance, 1000));
        Assert.Equal(StreamWindow, allowance);
    }

    [Fact]
    public void Renew_OthersHoldEverything_GivesTheShare()
    {
        var budget = new ReceiveBudget(Options);
        var greedy = Enumerable.Repeat(budget.Share, 20).ToArray();
        for (var i = 0; i < greedy.Length; i++)
        {
            budget.Renew(ref greedy[i], 1);
        }

        var late = budget.Share;
        Assert.Equal(Share, budget.Renew(ref late, Share));
        Assert.Equal(Share, late);

        budget.Return(ref greedy[0], 0);
        Assert.Equal(StreamWindow - Share, budget.Renew(ref late, 0));
    }

    [Fact]
    public void Renew_ForALongPath_GivesHalfOfWhatIsFree()
    {
        var budget = new ReceiveBudget(Options);
        var first = budget.Share;
        budget.Renew(ref first, 0, ConnectionWindow);
        Assert.Equal(ConnectionWindow / 2, first);

        var second = budget.Share;
        budget.Renew(ref second, 0, 2 * StreamWindow);
        Assert.Equal(2 * StreamWindow, second);

        // It gives back what others need when it reads on.
        budget.Renew(ref first, first, ConnectionWindow);
        Assert.InRange(first, 6 * StreamWindow, ConnectionWindow / 2 - 1);
    }

    [Fact]
    public void Allowances_WhateverIsReadAndReturned_KeepToTheBound()
    {
        var random = new Random(5);
        var budget = new ReceiveBudget(Options);
        var streams = Enumerable.Repeat(budget.Share, 200).ToArray();
        for (var i = 0; i < 200_000; i++)
        {
            ref var allowance = ref streams[random.Next(streams.Length)];
            if (random.Next(50) == 0)
            {
                budget.Return(ref allowance, random.Next(allowance + 1));
                budget.Return(ref allowance, 0);
                allowance = budget.Share;
            }
            else
            {
                var before = allowance;
                var read = random.Next(allowance + 1);
                var granted = budget.Renew(ref allowance, read);
                Assert.Equal(before - read + granted, allowance);
                Assert.InRange(allowance, Share, StreamWindow);
            }

            if (i % 100 == 0)
            {
                Assert.InRange(streams.Sum(static a => (long)a), 0, ConnectionWindow + ((long)streams.Length * Share));
            }
        }

        for (var i = 0; i < streams.Length; i++)
        {
            budget.Return(ref streams[i], 0);
        }

        // Nothing was lost on the way: the whole window can be lent again.
        var fresh = Enumerable.Repeat(budget.Share, 100).ToArray();
        for (var i = 0; i < fresh.Length; i++)
        {
            budget.Renew(ref fresh[i], 0);
        }

        Assert.Equal(ConnectionWindow, fresh.Sum(static a => (long)(a - Share)));
    }
}
