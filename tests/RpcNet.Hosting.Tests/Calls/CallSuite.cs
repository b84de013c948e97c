using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Memory;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>
/// Calls as people who know gRPC expect them, on every transport engine and every kind of target. The cases follow gRPC's interop tests and grpc-dotnet's
/// functional tests; docs/decide/comparisons.md names those in which RpcNet differs. A subclass names the engine and the target.
/// </summary>
[CallTiers]
public abstract partial class CallSuite(TargetKind target) : IAsyncLifetime
{
    /// <summary>Milliseconds; a test that needs longer hangs.</summary>
    private const int Limit = 60_000;

    private readonly ConcurrentStack<IAsyncDisposable> _owned = new();

    public static TheoryData<RpcMethodKind> Kinds { get; } = new(Enum.GetValues<RpcMethodKind>());

    /// <summary>The engine's name.</summary>
    protected abstract string Engine { get; }

    /// <summary>Why the engine can't load on this machine; null when it can.</summary>
    protected abstract string? UnsupportedReason { get; }

    /// <summary>The engine on the server's side.</summary>
    protected ITransport ServerTransport { get; private set; } = null!;

    /// <summary>The engine on the client's side.</summary>
    protected ITransport ClientTransport { get; private set; } = null!;

    /// <summary>The address that servers bind.</summary>
    protected virtual IPAddress Address => IPAddress.Loopback;

    /// <summary>The service that every server of the test serves.</summary>
    private Exchange Exchange { get; } = new();

    /// <summary>The server started last.</summary>
    private RpcServer Server { get; set; } = null!;

    private RpcListener Listener { get; set; } = null!;

    private IPEndPoint EndPoint { get; set; } = null!;

    /// <summary>The clock of servers and channels; null for the system's.</summary>
    private TimeProvider? Time { get; set; }

    public ValueTask InitializeAsync()
    {
        Assert.SkipWhen(UnsupportedReason is not null, $"{Engine} can't load here: {UnsupportedReason}");
        ServerTransport = CreateTransport();
        ClientTransport = CreateTransport();
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMilliseconds(Limit));
        }

        GC.SuppressFinalize(this);
    }

    internal virtual Tier ChooseTier(int turn) => Matrix.ChooseTier(turn, Engine, target);

    /// <summary>Makes a transport; called for the server's side first.</summary>
    protected abstract ITransport CreateTransport();

    /// <summary>Makes a path from the client to the server that can be cut without either side noticing.</summary>
    private protected virtual BreakablePath CreatePath(IPEndPoint target) => new UdpPath(target);

    /// <summary>Makes a target that only this engine has; null uses the kind of target.</summary>
    protected virtual RpcTarget? CreateTarget(IPEndPoint server) => null;

    private T Own<T>(T disposable)
        where T : IAsyncDisposable
    {
        _owned.Push(disposable);
        return disposable;
    }

    /// <summary>Gives later servers and channels a clock that the test can advance. It also runs, for connecting and closing.</summary>
    private FakeTimeProvider UseOwnClock()
    {
        var (clock, tick) = (new FakeTimeProvider(), TimeSpan.FromMilliseconds(10));
        Own(TimeProvider.System.CreateTimer(_ => clock.Advance(tick), state: null, tick, tick));
        Time = clock;
        return clock;
    }

    /// <summary>Starts a server and gives a client of it.</summary>
    private async Task<IExchange> StartAsync(RpcServerOptions? options = null)
    {
        await ServeAsync(options);
        return Connect().CreateClient<IExchange>();
    }

    /// <summary>Starts a server on any port, or on the one given.</summary>
    private async Task ServeAsync(RpcServerOptions? options = null, int port = 0)
    {
        var services = new RpcServiceMap().AddService<IExchange>(Exchange).AddService<IBlobs>(Blobs).AddService<IDepot>(Depot)
            .AddService<IDeclaringExchange>(Exchange).AddBuiltInServices();
        Server = new RpcServer(services, options ?? new RpcServerOptions(), timeProvider: Time);
        Listener = Own(await RpcListener.StartAsync(
            target == TargetKind.Agents ? new AgentTransport(ServerTransport) : ServerTransport,
            new IPEndPoint(Address, port),
            new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server, ValidateClient = TestCertificates.Shared.Trust },
            [Server],
            ToleratePauses));
        EndPoint = new IPEndPoint(Address, Listener.LocalEndPoint.Port);
    }

    /// <summary>A channel to the server started last.</summary>
    private RpcChannel Connect(
        IReadOnlyList<IRpcFilter>? filters = null,
        RpcCompressionOptions? compression = null,
        IPEndPoint? endPoint = null,
        TimeSpan? idleTimeout = null,
        TimeSpan? connectTimeout = null,
        TimeSpan? pauseTimeout = null,
        MemoryBudget? memory = null,
        bool hasIdentity = true) => Own(Task.Run(() => Targets.ConnectAsync(target, ClientTransport, endPoint ?? EndPoint, found => new RpcChannelOptions
        {
            Target = CreateTarget(endPoint ?? EndPoint) ?? found,
            Tls = new TlsClientOptions
            {
                TargetHost = "localhost",
                ValidateServer = TestCertificates.Shared.Trust,
                SelectIdentity = () => hasIdentity ? TestCertificates.Shared.Client : null,
            },
            Filters = filters ?? [],
            Memory = memory ?? MemoryBudget.Process,
            Compression = compression ?? new RpcCompressionOptions(),
            IdleTimeout = idleTimeout ?? TimeSpan.FromSeconds(20),
            KeepAliveInterval = (idleTimeout ?? TimeSpan.FromSeconds(4)) / 4,
            PauseTimeout = pauseTimeout ?? TimeSpan.FromSeconds(40),
            ConnectTimeout = connectTimeout ?? TimeSpan.FromSeconds(20),
            MaxReconnectDelay = TimeSpan.FromMilliseconds(200),
        }, _owned.Push, Time)).Result);

    /// <summary>A loaded machine may hold up a side for longer than the default idle timeout.</summary>
    private TransportListenerOptions ToleratePauses(TransportListenerOptions options) => new()
    {
        EndPoint = options.EndPoint,
        Tls = options.Tls,
        ApplicationProtocols = options.ApplicationProtocols,
        DefaultStreamErrorCode = options.DefaultStreamErrorCode,
        DefaultCloseErrorCode = options.DefaultCloseErrorCode,
        Memory = Server.Options.Memory,
        IdleTimeout = TimeSpan.FromSeconds(20),
    };

    private static async Task<RpcFaultException> FaultAsync(Func<Task> call) => await Assert.ThrowsAsync<RpcFaultException>(call);

    private Task NothingInFlightAsync(RpcChannel? channel = null) =>
        Eventually.True(() => Exchange.Running == 0 && Server.CallsInFlight == 0 && channel is not { CallsInFlight: > 0 });
}
