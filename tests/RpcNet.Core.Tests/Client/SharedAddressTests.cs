using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Client;

/// <summary>Two replicas have one address, as behind a Kubernetes Service, and the old one shuts down.</summary>
public sealed class SharedAddressTests : IAsyncDisposable
{
    private readonly InMemoryNetwork _network = new();
    private readonly FakeTimeProvider _time = new();
    private readonly RpcServer _old = CreateServer();
    private readonly List<RpcListener> _listeners = [];
    private LoadBalancer _balancer = null!;
    private TapTransport _tap = null!;
    private RpcChannel _channel = null!;
    private TransportListenerOptions _listenerOptions = null!;
    private volatile bool _isDialing;

    public static MatrixTheoryData<string, RpcMethodKind> Calls { get; } =
        new(["10.9.9.9:61000", "orders.example:61000"], Enum.GetValues<RpcMethodKind>());

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Call_RefusedBeforeGoAway_ReachesTheOtherReplica(string target, RpcMethodKind kind)
    {
        await StartAsync(target, dialsToOld: 1);
        await Eventually.Soon(_channel.ConnectAsync());
        _old.Gate.StartDrain(Faults.ShuttingDown, includesOwnHost: true);

        var call = CallAsync(kind);
        await Eventually.True(() => _tap.Frames(sent: false).Exists(static f => f.Header.Type == FrameType.Fault));
        await DrainAsync();

        Assert.Equal(3, await FinishAsync(call));
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Call_DialsReachTheDrainingReplica_ReachesTheOtherReplica(string target, RpcMethodKind kind)
    {
        await StartAsync(target, dialsToOld: 2);
        await DrainAsync();

        Assert.Equal(3, await FinishAsync(CallAsync(kind)));
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Call_AfterGoAwayOnAYoungConnection_ReachesTheOtherReplica(string target, RpcMethodKind kind)
    {
        await StartAsync(target, dialsToOld: 1);
        await Eventually.Soon(_channel.ConnectAsync());
        await DrainAsync();

        Assert.Equal(3, await FinishAsync(CallAsync(kind)));
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task Calls_NoOtherReplica_OnlyTheFirstOneWaits(string target, RpcMethodKind kind)
    {
        await StartAsync(target, dialsToOld: int.MaxValue);
        await DrainAsync();

        var first = await Assert.ThrowsAsync<RpcFaultException>(() => FinishAsync(CallAsync(kind)));
        var second = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(CallAsync(kind)));

        Assert.All([first, second], static fault =>
        {
            Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
            Assert.Contains(Faults.ShuttingDown, fault.Message, StringComparison.Ordinal);
        });

        // One dial every 250 ms for 2 s, and a few while the backoff is shorter.
        Assert.InRange(_balancer.Dials, 2, 12);
    }

    [Theory]
    [InlineData(RpcMethodKind.Unary)]
    [InlineData(RpcMethodKind.ClientStreaming)]
    public async Task Call_UpgradeReachesTheDrainingReplica_ReachesTheOtherReplica(RpcMethodKind kind)
    {
        using var ingress = new TcpListener(IPAddress.Loopback, 0);
        ingress.Start();
        await StartAsync($"ws://{ingress.LocalEndpoint}/rpc", dialsToOld: 0);
        var serving = RefuseThenServeAsync(ingress);

        Assert.Equal(3, await FinishAsync(CallAsync(kind)));

        await _channel.DisposeAsync();
        await Eventually.Soon(serving);
    }

    public async ValueTask DisposeAsync()
    {
        await _channel.DisposeAsync();
        foreach (var listener in _listeners)
        {
            await listener.DisposeAsync();
        }
    }

    private static RpcServer CreateServer() =>
        new(new RpcServiceMap().AddService<IProbe>(new ProbeService()), new RpcServerOptions());

    /// <summary>Answers an upgrade request with a status, and leaves the connection open.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "RFC 6455 prescribes SHA-1.")]
    private static async Task<NetworkStream> AnswerUpgradeAsync(TcpListener ingress, int status)
    {
        var stream = new NetworkStream(await ingress.AcceptSocketAsync(), ownsSocket: true);
        using var reader = new StreamReader(stream, leaveOpen: true);
        var key = "";
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            if (line.Split(": ") is ["Sec-WebSocket-Key", var value])
            {
                key = value;
            }
        }

        var accept = SHA1.HashData(Encoding.ASCII.GetBytes(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"));
        await stream.WriteAsync(Encoding.ASCII.GetBytes(
            $"HTTP/1.1 {status} Test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + $"Sec-WebSocket-Protocol: {WebSocketCarrier.SubProtocol}\r\n"
            + $"Sec-WebSocket-Accept: {Convert.ToBase64String(accept)}\r\n\r\n"));
        return stream;
    }

    private async Task RefuseThenServeAsync(TcpListener ingress)
    {
        await (await AnswerUpgradeAsync(ingress, 503)).DisposeAsync();
        var stream = await AnswerUpgradeAsync(ingress, 101);
        var socket = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = true });
        var bytes = new WebSocketBytes(socket, abort: null);
        using var carrier = new WebSocketCarrier(bytes, ingress.LocalEndpoint, stream.Socket.RemoteEndPoint);
        await using var connection = await new TcpTransport().AcceptAsync(carrier, _listenerOptions, CancellationToken.None);
        await CreateServer().HandleConnectionAsync(connection!, CancellationToken.None);
    }

    private async Task StartAsync(string target, int dialsToOld)
    {
        var old = await ListenAsync("old", _old);
        var other = await ListenAsync("other", CreateServer());
        _balancer = new LoadBalancer(_network.CreateTransport("client"), old, dialsToOld, other);
        _tap = new TapTransport(_balancer);
        var tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        var options = new RpcChannelOptions { Target = target, Tls = tls, CarrierEngine = new TcpTransport() };
        _channel = new RpcChannel(_tap, options, timeProvider: _time);
        _channel.StateChanged += (_, change) => _isDialing = change.State == RpcChannelState.Connecting;
    }

    private async Task<IPEndPoint> ListenAsync(string host, RpcServer server)
    {
        var transport = _network.CreateTransport(host);
        var address = new IPEndPoint(transport.Address, 61000);
        var tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server };
        _listeners.Add(await RpcListener.StartAsync(transport, address, tls, [server], options => _listenerOptions = options));
        return address;
    }

    private Task<bool> DrainAsync() => Eventually.Soon(_old.DrainAsync(Faults.ShuttingDown, Eventually.Limit));

    /// <summary>Each kind of call adds 1 and 2.</summary>
    private async Task<long> CallAsync(RpcMethodKind kind)
    {
        var client = _channel.CreateClient<IProbe>();
        var input = AsyncEnumerable.Range(1, 2);
        return kind switch
        {
            RpcMethodKind.Unary => await client.AddAsync(1, 2),
            RpcMethodKind.ClientStreaming => await client.SumAsync(input),
            RpcMethodKind.ServerStreaming => await client.RangeAsync(1, 2).SumAsync(),
            _ => await client.ScaleAsync(1, input).SumAsync(),
        };
    }

    /// <summary>The clock stands still during a dial, so that a busy machine doesn't use up the call's wait.</summary>
    private async Task<long> FinishAsync(Task<long> call)
    {
        await Eventually.True(() =>
        {
            if (!_isDialing)
            {
                _time.Advance(TimeSpan.FromMilliseconds(10));
            }

            return call.IsCompleted;
        });
        return await call;
    }

    /// <summary>Sends the first connections to the old replica, and the later ones to the other.</summary>
    private sealed class LoadBalancer(ITransport inner, IPEndPoint old, int dialsToOld, IPEndPoint other) : ITransport
    {
        private int _dials;

        public string Name => inner.Name;

        public int Dials => Volatile.Read(ref _dials);

        public ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken) =>
            new([IPAddress.Parse("10.9.9.9")]);

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
        {
            var replica = Interlocked.Increment(ref _dials) <= dialsToOld ? old : other;
            return inner.ConnectAsync(options.With(replica, options.Tls), cancellationToken);
        }
    }
}
