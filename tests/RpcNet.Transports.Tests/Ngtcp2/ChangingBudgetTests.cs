using RpcNet.Memory;
using RpcNet.Testing.FaultProxy;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Other threads change the budget, so it can be tight at one look and not at the next.</summary>
public sealed class ChangingBudgetTests
{
    [Fact(Timeout = 60_000)]
    public async Task Writes_OnALongPath_AllArrive()
    {
        const int Writes = 40, WriteBytes = 300_000;
        var token = TestContext.Current.CancellationToken;
        var looks = 0;
        var heap = new HeapRoom(384 << 20, () => Interlocked.Increment(ref looks) % 3 == 0 ? 0 : 330 << 20, countCollections: () => looks);
        var budget = new MemoryBudget(stated: null, heap);
        budget.Add(25 << 20);
        await using var pair = await Ngtcp2Pair.StartAsync();
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        proxy.ToTarget = proxy.ToClient = new UdpFaults { Delay = TimeSpan.FromMilliseconds(2) };
        var options = Ngtcp2Pair.ConnectOptions(proxy.EndPoint);
        options.Memory = budget;
        var (client, server) = await pair.ConnectAsync(options);
        await using var local = await client.OpenStreamAsync(TransportStreamDirection.Unidirectional, token);

        var receiving = CountAsync(server, token);
        for (var i = 1; i <= Writes; i++)
        {
            await local.WriteAsync(new byte[WriteBytes], endStream: i == Writes, token);
        }

        Assert.Equal(Writes * WriteBytes, await receiving);
    }

    private static async Task<int> CountAsync(ITransportConnection connection, CancellationToken token)
    {
        await using var stream = await connection.AcceptStreamAsync(token);
        var (buffer, total) = (new byte[64 << 10], 0);
        while (await stream.ReadAsync(buffer, token) is > 0 and var read)
        {
            total += read;
        }

        return total;
    }
}
