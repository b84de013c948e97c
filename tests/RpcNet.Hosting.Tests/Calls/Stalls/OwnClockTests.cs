using System.Net;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Stalls;

public sealed class OwnClockTests
{
    [Theory]
    [InlineData(100)]
    [InlineData(TimeSpan.TicksPerSecond)]
    public async Task Calls_TheServersClockJumpsAndStandsStill_AreNotHeld(long frequency)
    {
        var clock = new ManualClock(frequency);
        var doors = new OutsideDoors(StallMonitor.For(clock));
        var transport = new InMemoryNetwork().CreateTransport("host");
        await using var listener = await RpcListener.StartAsync(
            transport,
            new IPEndPoint(transport.Address, 0),
            new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server, ValidateClient = TestCertificates.Shared.Trust },
            [new RpcServer(new RpcServiceMap().AddService<IExchange>(new Exchange()), new RpcServerOptions(), timeProvider: clock)]);
        var tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        await using var channel = new RpcChannel(transport, new() { Target = listener.LocalEndPoint, Tls = tls });

        for (var hour = 0; hour < 2; hour++)
        {
            Assert.True(doors.CatchUpAsync(default).AsTask().IsCompletedSuccessfully);
            await channel.CreateClient<IExchange>().PingAsync();
            clock.Advance(seconds: 3600);
        }
    }
}
