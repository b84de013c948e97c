using RpcNet.Testing.FaultProxy;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Honest traffic with many frames that come too late to have an effect. libngtcp2 limits their rate from 1.15 on.</summary>
[Tier(Tier.CI)]
public sealed class Ngtcp2GlitchTests
{
    private const int Callers = 200;
    private const int StreamsPerCaller = 75;
    private const int Parts = 4;

    private static readonly byte[] s_part = new byte[5000];

    [Theory(Timeout = 180_000)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Streams_ReadOrAbandonedByTheThousand_LeaveTheConnectionOpen(bool readsAll)
    {
        Assert.SkipWhen(Transports.Ngtcp2.Internal.Native.NativeLibraries.VersionNumber < 0x010f00, "libngtcp2 before 1.15 has no limit on glitches.");
        var token = TestContext.Current.CancellationToken;
        await using var pair = await Ngtcp2Pair.StartAsync();
        await using var proxy = new UdpFaultProxy(pair.Listener.LocalEndPoint);
        proxy.ToTarget = proxy.ToClient = new UdpFaults { Delay = TimeSpan.FromMilliseconds(2) };
        var (client, server) = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(proxy.EndPoint));

        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => CallAsync()).Append(ServeAsync()));

        Assert.False(client.Closed.IsCompleted || server.Closed.IsCompleted);

        async Task CallAsync()
        {
            var buffer = new byte[s_part.Length];
            for (var i = 0; i < StreamsPerCaller; i++)
            {
                await using var stream = await client.OpenStreamAsync(TransportStreamDirection.Bidirectional, token);
                await stream.WriteAsync(buffer.AsMemory(0, 1), endStream: true, token);
                while (await stream.ReadAsync(buffer, token) > 0 && readsAll)
                {
                }
            }
        }

        async Task ServeAsync()
        {
            List<Task> answers = [];
            while (answers.Count < Callers * StreamsPerCaller)
            {
                answers.Add(AnswerAsync(await server.AcceptStreamAsync(token)));
            }

            await Task.WhenAll(answers);
        }

        async Task AnswerAsync(ITransportStream accepted)
        {
            await using var stream = accepted;
            try
            {
                for (var i = 1; i <= Parts; i++)
                {
                    await stream.WriteAsync(s_part, endStream: i == Parts, token);
                }
            }
            catch (TransportException e) when (e.Error == TransportError.StreamAborted && !readsAll)
            {
                // The caller has abandoned the stream.
            }
        }
    }
}
