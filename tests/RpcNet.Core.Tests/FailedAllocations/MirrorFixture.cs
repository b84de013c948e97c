using System.Net;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Memory;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>A server and a channel on loopback, with a memory budget of their own.</summary>
internal sealed class MirrorFixture : IAsyncDisposable
{
    private readonly ITransport _transport;
    private readonly RpcCompressionOptions _compression;
    private RpcListener _listener = null!;
    private int _lastId;

    private MirrorFixture(ITransport transport, RpcCompressionAlgorithm algorithm)
    {
        _transport = transport;
        _compression = new() { Algorithm = algorithm };
        Server = new(new RpcServiceMap().AddService<IMirror>(Service), new() { Memory = Budget, Compression = _compression }, Log);
    }

    public MemoryBudget Budget { get; } = MemoryBudget.Create(stated: 1L << 30);

    public Mirror Service { get; } = new();

    public LogRecorder Log { get; } = new();

    public RpcServer Server { get; }

    public RpcChannel Channel { get; private set; } = null!;

    public IMirror Client => Channel.CreateClient<IMirror>();

    public static async Task<MirrorFixture> StartAsync(string engine, bool compresses)
    {
        var fixture = new MirrorFixture(
            CreateTransport(engine), compresses ? RpcCompressionAlgorithm.Brotli : RpcCompressionAlgorithm.None);
        fixture._listener = await RpcListener.StartAsync(
            fixture._transport,
            new IPEndPoint(IPAddress.Loopback, 0),
            new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
            [fixture.Server],
            options =>
            {
                options.Memory = fixture.Budget;
                return options;
            });
        await fixture.ConnectAsync();
        return fixture;
    }

    public int NextId() => Interlocked.Increment(ref _lastId);

    public RpcChannel CreateChannel() => new(
        _transport,
        new RpcChannelOptions
        {
            Target = _listener.LocalEndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            Compression = _compression,
            Memory = Budget,
            Retries = new() { MaxAttempts = 1 },
            MaxReconnectDelay = TimeSpan.FromMilliseconds(100),
            ConnectTimeout = Eventually.Limit,
        },
        Log);

    public async Task ReplaceChannelAsync()
    {
        await Channel.DisposeAsync();
        await ConnectAsync();
    }

    /// <summary>Runs a call. Returns its fault, or null.</summary>
    public async Task<FailedCall?> RunAsync(Func<int, Task> call)
    {
        var id = NextId();
        try
        {
            await call(id);
            return null;
        }
        catch (Exception e) when ((e as RpcFaultException ?? (e as IOException)?.InnerException) is RpcFaultException fault)
        {
            return new(id, fault);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Eventually.Soon(Channel.AbortAsync("The test has ended."));
        await _listener.DisposeAsync();
    }

    private static ITransport CreateTransport(string engine)
    {
        if (engine == "Tcp")
        {
            return new TcpTransport();
        }

        var reason = engine == "Ngtcp2" ? Ngtcp2Transport.UnsupportedReason : SystemNetQuicTransport.UnsupportedReason;
        Assert.SkipWhen(reason is not null, $"{engine} cannot load here: {reason}");
        return engine == "Ngtcp2" ? new Ngtcp2Transport(new Ngtcp2TransportOptions()) : new SystemNetQuicTransport();
    }

    /// <summary>Streams are accepted in order. After a large request and then a large response, both sides have their lanes.</summary>
    private async Task ConnectAsync()
    {
        const int NeedsStream = 20_000;
        Channel = CreateChannel();
        await Workload.ResizeAsync(Client, NextId(), request: NeedsStream, response: 1);
        await Workload.ResizeAsync(Client, NextId(), request: 1, response: NeedsStream);

        // The response can overtake its frame on the lane.
        await Eventually.True(() => Channel.CallsInFlight == 0);
    }
}

internal sealed record FailedCall(int Id, RpcFaultException Fault);
