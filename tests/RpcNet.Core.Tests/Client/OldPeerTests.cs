using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Resolvers;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Client;

/// <summary>A server whose SETTINGS lack SpareCalls is an old member or agent, or a server in another language.</summary>
public sealed class OldPeerTests : IAsyncDisposable
{
    private const string Advice = "the server runs a version of RpcNet before 0.6. Upgrade all processes of the cluster to 0.6 first";

    private static readonly PeerSettings OfOldMember = PeerSettings.Default with { Member = MemberHashes.Of("shop", "worker") };

    private readonly LogRecorder _log = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<ITransportConnection> _accepted = [];
    private readonly TaskCompletionSource _called = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITransport _transport = null!;
    private ITransportListener? _listener;
    private Task _serving = Task.CompletedTask;

    public static TheoryData<string> Engines => new("InMemory", "Ngtcp2", "SystemNetQuic", "Tcp");

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Member_ThatNamesItself_IsRefusedWithAdviceAndLoggedOnce(string engine)
    {
        await using var channel = Connect(await ListenAsync(engine, OfOldMember));

        for (var i = 0; i < 3; i++)
        {
            await AssertRefusedAsync(channel);
        }

        Assert.Contains(Advice, Assert.Single(_log.Entries, static e => e.Level >= LogLevel.Warning).Text, StringComparison.Ordinal);
        Assert.False(_called.Task.IsCompleted);
    }

    [Fact]
    public async Task Member_ThatOnlyTheClientKnowsAsOne_IsRefused()
    {
        var address = await ListenAsync("InMemory", PeerSettings.Default);
        var member = new ResolvedEndpoint("worker", address) { Expected = new("worker", "shop", NamesItself: false) };
        await using var channel = Connect(new RpcTarget("cluster", new Resolver(member)));

        await AssertRefusedAsync(channel);
    }

    [Fact]
    public async Task Agent_IsRefused()
    {
        var address = await ListenAsync("InMemory", PeerSettings.Default);
        var agent = new ResolvedEndpoint("office", address) { Route = new Tunnel(_transport, address) };
        await using var channel = Connect(new RpcTarget("agents", new Resolver(agent)));

        await AssertRefusedAsync(channel);
    }

    [Fact]
    public async Task Refusal_IsNotTriedAgainInHasteForWaitingCalls()
    {
        await using var channel = Connect(await ListenAsync("InMemory", OfOldMember));

        Assert.True(Dial.IsRejection(await AssertRefusedAsync(channel)));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Server_OutsideAClusterWithOnlyTheRequiredSettings_IsCalled(string engine)
    {
        await using var channel = Connect(await ListenAsync(engine, PeerSettings.Default));

        var call = channel.CreateClient<IProbe>().FloodAsync(1, default).ToListAsync().AsTask();

        await Eventually.Soon(_called.Task);
        await channel.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => call);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var connection in _accepted)
        {
            await connection.DisposeAsync();
        }

        if (_listener is not null)
        {
            await _listener.DisposeAsync();
        }

        _stop.Dispose();
    }

    private static async Task<RpcFaultException> AssertRefusedAsync(RpcChannel channel)
    {
        var call = channel.CreateClient<IProbe>().FloodAsync(1, default).ToListAsync().AsTask();
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
        Assert.True(fault.Message.Contains(Advice, StringComparison.Ordinal), fault.ToString());
        return fault;
    }

    private RpcChannel Connect(RpcTarget target)
    {
        var tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        return new RpcChannel(_transport, new() { Target = target, Tls = tls }, _log);
    }

    private async Task<IPEndPoint> ListenAsync(string engine, PeerSettings settings)
    {
        _transport = engine == "Tcp" ? new TcpTransport { AllowTls12 = Needs.Tls12 } : EngineFixture.CreateTransport(engine);
        _listener = await _transport.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = [RpcProtocol.Alpn],
            Tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server },
        });
        _serving = ServeAsync(_listener, settings);
        return _listener.LocalEndPoint;
    }

    /// <summary>Serves one connection at a time, until the client makes a call on a stream.</summary>
    private async Task ServeAsync(ITransportListener listener, PeerSettings settings)
    {
        while (!_called.Task.IsCompleted)
        {
            var connection = await listener.AcceptAsync(_stop.Token);
            _accepted.Add(connection);
            try
            {
                await ControlStream.OpenAsync(connection, settings, _stop.Token);
                var stream = await connection.AcceptStreamAsync(_stop.Token);
                while (!stream.CanWrite)
                {
                    stream = await connection.AcceptStreamAsync(_stop.Token);
                }

                _called.SetResult();
            }
            catch (TransportException)
            {
                // The client has closed the connection.
            }
        }
    }

    private sealed class Tunnel(ITransport transport, IPEndPoint server) : CarriedEndPoint
    {
        public override ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
            transport.ConnectAsync(new() { EndPoint = server, Tls = options.Tls, ApplicationProtocols = [RpcProtocol.Alpn] }, cancellationToken);
    }

    private sealed class Resolver(ResolvedEndpoint server) : IRpcResolver
    {
        public IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(Func<string, bool> isConnected, CancellationToken cancellationToken) =>
            AsyncEnumerable.Repeat<IReadOnlyList<ResolvedEndpoint>>([server], 1);
    }
}
