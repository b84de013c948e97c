using Microsoft.Extensions.Time.Testing;
using RpcNet.Core.Tests.Support;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Client;

/// <summary>A server that ends an old connection isn't turning its client away.</summary>
public sealed class AgedConnectionTests
{
    [Fact]
    public async Task Call_AfterAnAgeThatTheClientHardlySaw_GetsANewConnection()
    {
        var serverTime = new FakeTimeProvider();
        var options = new RpcServerOptions { MaxConnectionAge = TimeSpan.FromSeconds(2) };
        await using var fixture = await RpcFixture.StartAsync(options, time: serverTime);
        var channel = fixture.CreateChannel(time: new FakeTimeProvider());
        var client = channel.CreateClient<IProbe>();
        await Eventually.Soon(client.AddAsync(1, 1));

        await Eventually.True(() =>
        {
            serverTime.Advance(TimeSpan.FromMilliseconds(100));
            return !channel.IsReady;
        });

        Assert.Equal(3, await Eventually.Soon(client.AddAsync(1, 2)));
    }
}
