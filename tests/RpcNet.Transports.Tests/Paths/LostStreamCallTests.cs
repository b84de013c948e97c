using System.Threading.Channels;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Peer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>Calls that were given up never keep later calls from running.</summary>
[Tier(Tier.CI)]
public sealed class LostStreamCallTests
{
    private const int Large = 600_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connection_ThatHasLostItsStreams_IsReplacedWhileItsCallsGoOn(bool atServer)
    {
        var server = new CountingTransport(ProxiedService.CreateNgtcp2());
        var client = new CountingTransport(ProxiedService.CreateNgtcp2());
        await using var service = await ProxiedService.StartAsync(server, client);
        var input = Channel.CreateUnbounded<byte[]>();
        await using var running = service.Client.EchoAsync(input.Reader.ReadAllAsync()).GetAsyncEnumerator();
        input.Writer.TryWrite([1]);
        Assert.True(await Eventually.Soon(running.MoveNextAsync()));

        // An engine needs a second to find lost streams. Before that, a client takes GOAWAY for a server that's stopping.
        await Task.Delay(TimeSpan.FromSeconds(1.1));
        (atServer ? server : client).Losses.Single().SetResult();

        await Eventually.True(
            async () => (await service.Client.ExchangeAsync([], Large)).Length == Large && client.Losses.Count == 2,
            () => $"The client has made {client.Losses.Count} connections.");
        input.Writer.TryWrite([2]);
        Assert.True(await Eventually.Soon(running.MoveNextAsync()));
        Assert.Equal([2], running.Current);
    }

    [Theory]
    [InlineData("response")]
    [TierData(Tier.Nightly, "request")]
    [TierData(Tier.Nightly, "stream")]
    public async Task Calls_AfterManyHaveTimedOutOnASlowLine_Succeed(string kind)
    {
        await using var service = await ProxiedService.StartAsync();
        await service.Client.ExchangeAsync([], 0);
        service.Proxy.SetFaults(ProxiedService.SlowLine);
        var impatient = service.Client.WithTimeout(TimeSpan.FromMilliseconds(200));
        await Task.WhenAll(Enumerable.Range(0, 64).Select(async _ =>
        {
            for (var i = 0; i < (TestRun.IsNightly ? 50 : 15); i++)
            {
                var fault = await Assert.ThrowsAsync<RpcFaultException>(() => CallAsync(impatient, kind));
                Assert.Equal(RpcStatusCode.DeadlineExceeded, fault.Status);
            }
        }));

        service.Proxy.SetFaults(UdpFaults.None);

        await Eventually.Soon(Task.WhenAll(Enumerable.Range(0, 4).Select(_ => CallAsync(service.Client, kind))));
    }

    private static Task CallAsync(ISizes client, string kind) => kind switch
    {
        "response" => client.ExchangeAsync([], Large).AsTask(),
        "request" => client.ExchangeAsync(new byte[Large], 0).AsTask(),
        _ => client.EchoAsync(AsyncEnumerable.Repeat(new byte[Large / 10], 10)).CountAsync().AsTask(),
    };
}
