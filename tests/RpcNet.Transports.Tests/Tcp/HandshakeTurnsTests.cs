using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class HandshakeTurnsTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly HandshakeTurns _turns;
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _accepted;
    private readonly TaskCompletionSource<TcpConnection> _waitsForClient = new();

    public HandshakeTurnsTests()
    {
        _turns = new HandshakeTurns(_time);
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

    [Fact(Timeout = 60_000)]
    public async Task Handshakes_ThatWaitForTheirClients_HoldNoTurn()
    {
        var begun = await Task.WhenAll(
            Enumerable.Range(0, 3 * Environment.ProcessorCount).Select(_ => _turns.BeginAsync(_accepted, () => _waitsForClient.Task, Limit)));

        Assert.All(begun, static handshake => Assert.False(handshake.IsCompleted));
    }

    [Fact(Timeout = 60_000)]
    public async Task Handshakes_ThatBlock_DelayTheNextOneOnlyBriefly()
    {
        using var released = new ManualResetEventSlim();
        var blocked = Enumerable.Range(0, Environment.ProcessorCount).Select(_ => _turns.BeginAsync(_accepted, Block, Limit)).ToList();
        var next = _turns.BeginAsync(_accepted, () => _waitsForClient.Task, Limit);
        Assert.False(next.IsCompleted);

        _time.Advance(TimeSpan.FromMilliseconds(250));
        await Task.WhenAll([.. blocked, next]);

        released.Set();

        Task<TcpConnection> Block()
        {
            released.Wait(Limit);
            return _waitsForClient.Task;
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_ThatHasLeft_CostsNoKeyExchange()
    {
        await _client.SendAsync("hello"u8.ToArray(), Limit);
        _client.LingerState = new LingerOption(enable: true, seconds: 0);
        _client.Dispose();
        await Eventually.True(() => _accepted.Poll(0, SelectMode.SelectError));

        await Assert.ThrowsAsync<SocketException>(() => _turns.BeginAsync(_accepted, static () => throw new InvalidOperationException(), Limit));
    }
}
