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
    public void Windows_OfIdleStreams_DoNotStopAStreamThatIsBeingRead()
    {
        var memory = Options.Memory = MemoryBudget.Create(48 << 20);
        var connections = Enumerable.Range(0, 100).Select(_ => CreateBudget()).ToList();
        foreach (var connection in connections)
        {
            var idle = Share;
            connection.Renew(ref idle, read: 16_000);
        }

        Assert.InRange(memory.Windows, 12 << 20, 14 << 20);
        var allowance = Share;
        foreach (var expected in (int[])[2 * Share, 4 * Share, 8 * Share, StreamWindow, StreamWindow])
        {
            connections[0].Renew(ref allowance, read: allowance);
            Assert.Equal(expected, allowance);
        }

        connections.ForEach(static c => c.Close());
        Assert.Equal(0, memory.Windows);
    }

    [Theory]
    [InlineData(47, 47, StreamWindow)]
    [InlineData(49, 49, Share)]
    [InlineData(500, 0, StreamWindow)]
    public void Window_StaysSmall_OnlyIfTheBudgetIsFullAndItsConnectionHeavy(int total, int own, int expected)
    {
        var memory = Options.Memory = MemoryBudget.Create(48 << 20);
        using var connection = new MemoryAccount(memory);
        connection.Add(own << 20);
        memory.Add((total - own) << 20);
        var allowance = Share;

        new ReceiveBudget(Options, connection).Renew(ref allowance, Share);

        Assert.Equal(expected, allowance);
    }

    [Theory]
    [InlineData(23, 0, 512)]
    [InlineData(24, 0, 64)]
    [InlineData(50, 100, 264)]
    [InlineData(50, 400, 512)]
    [InlineData(101, 400, 16)]
    public void SendBuffer_UntilTheLastLevel_HasRoomForTwiceWhatIsInFlight(int usedMiB, int inFlightKiB, int expectedKiB)
    {
        using var connection = new MemoryAccount(new MemoryBudget(48 << 20, new HeapRoom(192 << 20, static () => 120 << 20)));
        connection.Add(usedMiB << 20);

        Assert.Equal(expectedKiB << 10, StreamMemory.LimitSendBuffer(connection, 512 << 10, inFlightKiB << 10));
    }

    [Fact]
    public void Renew_FirstRead_GivesTheWholeStreamWindow()
    {
        var budget = CreateBudget();
        var allowance = budget.Share;
        Assert.Equal(StreamWindow - Share + 1000, budget.Renew(ref allowance, 1000));
        Assert.Equal(StreamWindow, allowance);
    }

    [Fact]
    public void Renew_OthersHoldEverything_GivesTheShare()
    {
        var budget = CreateBudget();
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
        var budget = CreateBudget();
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
        var budget = CreateBudget();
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

    private ReceiveBudget CreateBudget() => new(Options, new MemoryAccount(Options.Memory));
}
