using System.Net;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Cluster.Membership;
using RpcNet.Cluster.Tests.Client;
using RpcNet.Cluster.Tests.Registry;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Membership;

public class GossipConnectionsTests
{
    private static readonly IPEndPoint Local = Address(5);
    private static readonly NodeId Peer = new("peer");
    private static readonly byte[] Message = [1];

    private readonly FakeTransport _transport = new();
    private readonly FakeTimeProvider _time = new();
    private readonly List<IPEndPoint> _losses = [];
    private readonly LogRecorder _log = new();

    [Fact]
    public async Task Connection_LentToAnotherAddress_IsGivenUpWhenItEnds()
    {
        // The seed is reached at one address and takes answers at another.
        var connections = Create(static (connection, _) => connection.Closed);
        var (dialled, advertised) = (Address(1), Address(2));
        connections.Send(dialled, Message);
        var first = await _transport.DialledAsync(0);
        connections.Heard(first, dialled, Peer, advertised, Local);
        connections.Send(advertised, Message);
        await Eventually.True(() => first.Opened == 2);

        first.End(TransportError.ConnectionAborted);
        await Eventually.True(() => Losses().Contains(advertised));
        connections.Send(advertised, Message);

        var second = await _transport.DialledAsync(1);
        Assert.Equal(advertised, second.RemoteEndPoint);
        await Eventually.True(() => second.Opened == 1);
        Assert.Equal(0, connections.Dropped);
        await connections.CloseAsync();
    }

    [Fact]
    public async Task Connection_ThatIsAboutToBeClosed_IsNotTakenForThePeersOwn()
    {
        var connections = Create(static (connection, _) => connection.Closed);
        var peer = Address(1);
        connections.Send(peer, Message);
        var own = await _transport.DialledAsync(0);
        await Eventually.True(() => own.Opened == 1);
        var theirs = new FakeConnection(peer);
        connections.Heard(theirs, peer, Peer, peer, Local);

        // An answer to what was sent before.
        connections.Heard(own, peer, Peer, peer, Local);
        connections.Send(peer, Message);

        await Eventually.True(() => theirs.Opened + own.Opened == 2);
        Assert.Equal(1, theirs.Opened);
        await connections.CloseAsync();
    }

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(9, 2, 0)]
    public async Task Connections_OfBothAtOnce_TheOneOfTheLowerAddressIsUsed(int host, int overOwn, int overTheirs)
    {
        var connections = Create(static (connection, _) => connection.Closed);
        var peer = Address(host);
        connections.Send(peer, Message);
        var own = await _transport.DialledAsync(0);
        await Eventually.True(() => own.Opened == 1);
        var theirs = new FakeConnection(peer);

        connections.Heard(theirs, peer, Peer, peer, Local);
        connections.Send(peer, Message);

        await Eventually.True(() => own.Opened + theirs.Opened == 2);
        Assert.Equal((overOwn, overTheirs), (own.Opened, theirs.Opened));
        await connections.CloseAsync();
    }

    [Fact]
    public async Task Connection_OpenedByAPeerLongAfterOurs_IsUsed()
    {
        // A peer that knows our connection opens no other. A new process at the address of a crashed one does.
        var connections = Create(static (connection, _) => connection.Closed);
        var peer = Address(9);
        connections.Send(peer, Message);
        var own = await _transport.DialledAsync(0);
        await Eventually.True(() => own.Opened == 1);
        _time.Advance(TimeSpan.FromSeconds(3));
        var theirs = new FakeConnection(peer);

        connections.Heard(theirs, peer, Peer, peer, Local);
        connections.Send(peer, Message);

        await Eventually.True(() => own.Opened + theirs.Opened == 2);
        Assert.Equal(1, theirs.Opened);
        await connections.CloseAsync();
    }

    [Fact]
    public async Task Reading_ThatFails_IsLoggedAndTheConnectionIsReplaced()
    {
        var reads = 0;
        var connections = Create((connection, _) =>
            Interlocked.Increment(ref reads) == 1 ? Task.FromException(new InvalidOperationException("a defect")) : connection.Closed);
        connections.Send(Address(1), Message);
        var first = await _transport.DialledAsync(0);
        await Eventually.True(() => first.Closed.IsCompleted);

        await Eventually.True(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            connections.Send(Address(1), Message);
            return _transport.Count == 2;
        });

        Assert.Contains(_log.Lines, l => l.Id == 3024);
        await connections.CloseAsync();
    }

    [Fact]
    public async Task Sender_ThatClaimsTheAddressOfAnotherMember_GetsNoneOfItsMessages()
    {
        var connections = Create(static (connection, _) => connection.Closed, static (_, id) => id != Peer);
        var (hostile, honest) = (new FakeConnection(Address(1)), new FakeConnection(Address(2)));
        connections.Heard(hostile, Address(1), new NodeId("hostile"), Address(2), Local);
        connections.Heard(honest, Address(2), Peer, Address(2), Local);
        connections.Send(Address(2), Message);

        await Eventually.True(() => hostile.Opened + honest.Opened == 1);
        Assert.Equal(1, honest.Opened);
        await connections.CloseAsync();
    }

    [Fact]
    public async Task Connection_OverWhichManySendersSpeak_IsLentToTheLastAlone()
    {
        var connections = Create(static (connection, _) => connection.Closed);
        var connection = new FakeConnection(Address(1));

        for (var port = 1; port <= 5000; port++)
        {
            connections.Heard(connection, Address(1), Peer, new IPEndPoint(IPAddress.Loopback, port), Local);
        }

        Assert.Equal(1, connections.Count);
        await connections.CloseAsync();
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(TransportError.HandshakeTimeout, 2)]
    public async Task Connection_ByTcpForLong_IsReplacedByANewAttempt(TransportError? quicFailure, int expected)
    {
        _transport.Path = new TransportPath("tcp", quicFailure);
        var connections = Create(static (connection, _) => connection.Closed);
        connections.Send(Address(1), Message);
        var first = await _transport.DialledAsync(0);
        await Eventually.True(() => first.Opened == 1);
        _time.Advance(QuicAndTcpTransport.Memory + TimeSpan.FromSeconds(1));

        connections.Send(Address(1), Message);
        await Eventually.True(() => first.Opened == 2);
        await Eventually.True(() =>
        {
            connections.CloseIdle(members: 2);
            return first.Closed.IsCompleted == expected > 1;
        });
        connections.Send(Address(1), Message);

        await _transport.DialledAsync(expected - 1);
        Assert.Equal(0, connections.Dropped);
        await connections.CloseAsync();
        Assert.Equal(expected, _transport.Count);
    }

    /// <summary>As where a firewall drops the packets of a connection from now on, and takes a new one.</summary>
    [Fact]
    public async Task Peer_ThatDoesNotAnswer_GetsANewConnectionBesideTheOldOne()
    {
        var connections = Create(static (connection, _) => connection.Closed);
        connections.Send(Address(1), Message);
        var first = await _transport.DialledAsync(0);
        await Eventually.True(() => first.Opened == 1);

        connections.Doubt(Address(1));
        var second = await _transport.DialledAsync(1);
        await Eventually.True(() =>
        {
            connections.Send(Address(1), Message);
            return second.Opened > 0;
        });
        await Eventually.True(() =>
        {
            connections.CloseIdle(members: 2);
            return first.Closed.IsCompleted;
        });

        Assert.False(second.Closed.IsCompleted);
        await connections.CloseAsync();
        Assert.Equal(2, _transport.Count);
    }

    [Fact]
    public async Task Connection_ThatTakesNoMessages_IsReplaced()
    {
        _transport.IsStalled = true;
        var connections = Create(static (connection, _) => connection.Closed);
        connections.Send(Address(1), Message);
        var first = await _transport.DialledAsync(0);
        _transport.IsStalled = false;

        await Eventually.True(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            connections.CloseIdle(members: 2);
            return connections.Dropped == 1;
        });
        await first.Closed;
        await Eventually.True(() =>
        {
            connections.Send(Address(1), Message);
            return connections.Sent > 0;
        });

        Assert.Equal(2, _transport.Count);
        await connections.CloseAsync();
    }

    private static IPEndPoint Address(int host) => new(new IPAddress([10, 0, 0, (byte)host]), 7000);

    private IPEndPoint[] Losses()
    {
        lock (_losses)
        {
            return [.. _losses];
        }
    }

    private GossipConnections Create(
        Func<ITransportConnection, CancellationToken, Task> read, Func<IPEndPoint, NodeId, bool>? belongsToAnother = null) => new(
        _transport,
        static peer => new TransportConnectOptions { EndPoint = peer, ApplicationProtocols = [ClusterProtocol.Alpn], Tls = new TlsClientOptions { ValidateServer = static _ => null } },
        new GossipConnectionSettings(),
        StallMonitor.For(_time),
        _log,
        Task.Run,
        read,
        address =>
        {
            lock (_losses)
            {
                _losses.Add(address);
            }
        })
    {
        BelongsToAnother = belongsToAnother ?? (static (_, _) => false),
    };
}
