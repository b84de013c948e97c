namespace RpcNet.Transports.Tests.Conformance;

public abstract partial class TransportConformance
{
    [Fact]
    public async Task Load_ThousandStreamsOneAfterAnother()
    {
        const int Count = 1000;
        var pair = await ConnectPairAsync();
        var serving = ServeEchoAsync(pair.Server, Count);

        for (var i = 0; i < Count; i++)
        {
            await EchoOverNewStreamAsync(pair.Client, i);
        }

        await serving;
    }

    [Fact]
    public async Task Load_TwoHundredStreamsAtOnce()
    {
        const int Count = 200;
        var pair = await ConnectPairAsync();
        var serving = ServeEchoAsync(pair.Server, Count);

        await Task.WhenAll(Enumerable.Range(0, Count).Select(i => EchoOverNewStreamAsync(pair.Client, i)));

        await serving;
    }

    [Fact(DisableParallelization = true)]
    [Tier(Tier.CI)]
    public Task Load_ConnectionsComeAndGo_MemoryStaysFlat() => AssertConnectionsLeaveNothingAsync(300);

    [Fact(DisableParallelization = true)]
    [Tier(Tier.CI)]
    public Task Load_FailedConnects_MemoryStaysFlatAndTheListenerGoesOn() => AssertFailedConnectsLeaveNothingAsync(60);

    [Fact(DisableParallelization = true)]
    [NightlyIn(typeof(InMemoryConformance), typeof(Ngtcp2.Ngtcp2Conformance), typeof(TcpConformance), typeof(SystemNetQuicConformance))]
    public async Task Load_ThousandsOfConnects_MemoryStaysFlat()
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(20));
        await AssertConnectionsLeaveNothingAsync(10_000);
        await AssertFailedConnectsLeaveNothingAsync(1000);
    }

    private async Task AssertConnectionsLeaveNothingAsync(int count)
    {
        var listener = await ListenAsync();
        await ChurnAsync(count / 3);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await ChurnAsync(count - (count / 3));
        var allowed = 2_000_000 + (200L * count);
        var after = await SettledMemoryAsync(before + allowed);

        Assert.True(
            after - before < allowed,
            $"{count} connections left {(after - before) / 1024} KiB behind");

        async Task ChurnAsync(int connections)
        {
            // MsQuic waits three probe timeouts if its close isn't answered, which is optional (RFC 9000 section 10.2.2).
            Queue<Task> closing = [];
            for (var i = 0; i < connections; i++)
            {
                var accepting = listener.AcceptAsync(Limit).AsTask();
                var client = await Client.ConnectAsync(new Settings().ForConnect(listener.LocalEndPoint), Limit);
                var server = await accepting;
                var pair = new Pair(listener, client, server);
                await EchoOnceAsync(pair);
                closing.Enqueue(CloseAsync(pair));
                if (closing.Count > 8)
                {
                    await closing.Dequeue();
                }
            }

            await Task.WhenAll(closing);
        }

        async Task CloseAsync(Pair pair)
        {
            await pair.Client.CloseAsync(0, Limit);
            await pair.Server.Closed.WaitAsync(Limit);
            await pair.Client.DisposeAsync();
            await pair.Server.DisposeAsync();
        }
    }

    private async Task AssertFailedConnectsLeaveNothingAsync(int count)
    {
        var listener = await ListenAsync(new Settings { Backlog = 16 }); // failed handshakes must not fill it
        await FailAsync(count / 3);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await FailAsync(count - (count / 3));
        var allowed = 2_000_000 + (200L * count);
        var after = await SettledMemoryAsync(before + allowed);

        Assert.True(
            after - before < allowed,
            $"{count} failed connects left {(after - before) / 1024} KiB behind");
        await EchoOnceAsync(await ConnectPairAsync(listener, listener.LocalEndPoint));

        async Task FailAsync(int connects)
        {
            var refusing = new Settings { ValidateServer = _ => "no" };
            for (var i = 0; i < connects; i++)
            {
                await ExpectAsync(
                    TransportError.AuthenticationFailed, () => ConnectAsync(listener.LocalEndPoint, refusing));
            }
        }
    }

    // What waits out its final period, three probe time-outs and so seconds after a handshake that failed, is no leak.
    private static async Task<long> SettledMemoryAsync(long bound)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var memory = GC.GetTotalMemory(forceFullCollection: true);
            if (memory < bound || TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(20))
            {
                return memory;
            }

            await Task.Delay(100);
        }
    }

    private async Task EchoOverNewStreamAsync(ITransportConnection connection, int seed)
    {
        await using var stream = await connection.OpenStreamAsync(TransportStreamDirection.Bidirectional, Limit);
        await stream.WriteAsync(RandomBytes(100, seed), endStream: true, Limit);
        Assert.Equal(RandomBytes(100, seed), await ReadToEndAsync(stream));
    }

    private async Task ServeEchoAsync(ITransportConnection connection, int streams)
    {
        var serving = new List<Task>();
        for (var i = 0; i < streams; i++)
        {
            serving.Add(ServeAsync(await connection.AcceptStreamAsync(Limit)));
        }

        await Task.WhenAll(serving);

        async Task ServeAsync(ITransportStream stream)
        {
            await using (stream)
            {
                await EchoToEndAsync(stream);
            }
        }
    }
}
