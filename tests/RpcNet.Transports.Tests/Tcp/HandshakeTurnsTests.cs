using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class HandshakeTurnsTests : IDisposable
{
    private readonly HandshakeTurns _turns = new(TimeProvider.System);
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _accepted;

    public HandshakeTurnsTests()
    {
        _listener.Start();
        _client.Connect(_listener.LocalEndpoint);
        _accepted = _listener.AcceptSocket();
    }

    private static CancellationToken Limit => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _client.Dispose();
        _accepted.Dispose();
        _listener.Dispose();
    }

    [Theory(Timeout = 60_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Turn_ThatEndsOrBlocks_LetsOneMoreHandshakeBegin(bool blocks)
    {
        var running = await Task.WhenAll(Enumerable.Range(0, Environment.ProcessorCount).Select(_ => _turns.WaitAsync(_accepted, Limit)));
        var (next, last) = (_turns.WaitAsync(_accepted, Limit), _turns.WaitAsync(_accepted, Limit));
        Assert.False(next.IsCompleted);

        using var watch = blocks ? running[0].EndIfBlocked() : null;
        if (!blocks)
        {
            running[0].End();
        }

        await next;
        running[0].End();
        await Assert.ThrowsAsync<TimeoutException>(() => last.WaitAsync(TimeSpan.FromMilliseconds(50), Limit));
        (await next).End();
        await last;
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_ThatHasLeft_CostsNoKeyExchange()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test sees a reset with SelectError, which only Linux reports so.");
        await _client.SendAsync("hello"u8.ToArray(), Limit);
        _client.LingerState = new LingerOption(enable: true, seconds: 0);
        _client.Dispose();
        await Eventually.True(() => _accepted.Poll(0, SelectMode.SelectError));

        await Assert.ThrowsAsync<SocketException>(() => _turns.WaitAsync(_accepted, Limit));
    }
}
