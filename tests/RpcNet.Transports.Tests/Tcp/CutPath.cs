using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Memory;
using RpcNet.Testing;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

/// <summary>One connection of the TCP engine without TLS, whose carriers break after exact numbers of bytes.</summary>
internal sealed class CutPath : IAsyncDisposable
{
    private static readonly IPEndPoint s_address = new(IPAddress.Loopback, 1);
    private static readonly SslApplicationProtocol s_alpn = new("test");

    private readonly TransportListenerOptions _options;
    private readonly ConcurrentQueue<(End Client, End Server)> _carriers = [];
    private Task<TcpConnection?> _accepted = null!;

    public CutPath()
    {
        Servers = new TcpConnections(NullLogger.Instance, Time);
        var tls = new TlsServerOptions { SelectIdentity = static _ => null, ClientCertificates = ClientCertificateMode.None };
        _options = new TransportListenerOptions { EndPoint = s_address, ApplicationProtocols = [s_alpn], Tls = tls, Memory = Memory };
    }

    public FakeTimeProvider Time { get; } = new();

    public MemoryBudget Memory { get; } = MemoryBudget.Create(stated: 1 << 30);

    /// <summary>The server that the next dial reaches.</summary>
    public TcpConnections Servers { get; set; }

    public TlsIdentity? ClientIdentity { get; set; } = TestCertificates.Shared.Client;

    public TlsIdentity ServerIdentity { get; set; } = TestCertificates.Shared.Server;

    /// <summary>Called for each further carrier, before its settings.</summary>
    public Action? OnDial { get; set; }

    public TcpConnection Client { get; private set; } = null!;

    public TcpConnection Server { get; private set; } = null!;

    public int Carriers => _carriers.Count;

    /// <summary>What the client has written to the latest carrier.</summary>
    public long BytesToServer => _carriers.Last().Client.Written;

    /// <param name="canDialAgain">False for a client that sends the settings of 0.6.</param>
    public async Task ConnectAsync(bool canDialAgain = true)
    {
        var tls = new TlsClientOptions { ValidateServer = TestCertificates.Shared.Trust };
        var options = new TransportConnectOptions { EndPoint = s_address, ApplicationProtocols = [s_alpn], Tls = tls, Memory = Memory };
        var reopen = canDialAgain ? _ => Task.FromResult(Open()) : (Func<CancellationToken, Task<SecureCarrier>>?)null;
        Client = await new TcpConnections(NullLogger.Instance, Time).ConnectAsync(Open(), options, reopen, CancellationToken.None);
        Server = (await _accepted)!;
        Client.Watch!.SetTimeouts(options.IdleTimeout, Timeout.InfiniteTimeSpan);
        Server.Watch!.SetTimeouts(options.IdleTimeout, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Breaks the latest carrier when one side has read that many further bytes.</summary>
    public void CutAfter(int bytes, bool isToServer)
    {
        var (client, server) = _carriers.Last();
        (isToServer ? server : client).Left = bytes;
    }

    /// <summary>Loses all that the server writes to the latest carrier.</summary>
    public void Stall() => _carriers.Last().Server.LosesWrites = true;

    public void Cut() => _carriers.Last().Client.Dispose();

    /// <summary>Waits for a task. The clock moves only for the pauses between dials, so no limit depends on the machine's speed.</summary>
    public async Task<T> RunAsync<T>(Task<T> task)
    {
        for (var steps = 0; !task.IsCompleted; steps++)
        {
            await Task.WhenAny(task, Task.Delay(5, TestContext.Current.CancellationToken)).WaitAsync(TestContext.Current.CancellationToken);
            if (steps < 200 || steps % 100 == 0)
            {
                Time.Advance(TimeSpan.FromMilliseconds(5));
            }
        }

        return await task;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Client.DisposeAsync().AsTask(), Server.DisposeAsync().AsTask());

    private SecureCarrier Open()
    {
        var (near, far) = PipeCarrier.CreatePair(s_address);
        var ends = (Client: new End(near.Stream), Server: new End(far.Stream));
        _carriers.Enqueue(ends);
        OnDial?.Invoke();
        _accepted = Servers.AcceptAsync(Secure(far, ends.Server, isServer: true, ClientIdentity), _options, CancellationToken.None);
        _accepted.ContinueWith(static refused => refused.Exception, TaskScheduler.Default);
        return Secure(near, ends.Client, isServer: false, ServerIdentity);
    }

    private static SecureCarrier Secure(Carrier carrier, End end, bool isServer, TlsIdentity? peer) =>
        new(new Proxied(carrier, isServer), end)
        {
            IsServer = isServer,
            Protocol = s_alpn,
            Certificate = peer?.Certificate.RawData,
            Intermediates = [],
        };

    /// <summary>The two sides see different ports, as they do with a proxy between them.</summary>
    private sealed class Proxied(Carrier pipe, bool isServer)
        : Carrier(pipe.Stream, new IPEndPoint(IPAddress.Loopback, isServer ? 2 : 3), s_address, pipe.Path)
    {
        public override ValueTask EndWritesAsync() => pipe.EndWritesAsync();
    }

    private sealed class End(Stream pipe) : CarrierStream
    {
        public long Left { get; set; } = long.MaxValue;

        public bool LosesWrites { get; set; }

        public long Written { get; private set; }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = 0;
            if (Left > 0)
            {
                count = await pipe.ReadAsync(buffer, cancellationToken);
            }

            if (Left == 0)
            {
                await pipe.DisposeAsync();
                throw new IOException("The carrier was cut.");
            }

            count = (int)Math.Min(count, Left);
            Left -= count;
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Written += buffer.Length;
            return LosesWrites ? default : pipe.WriteAsync(buffer, cancellationToken);
        }

        protected override void Dispose(bool disposing)
        {
            pipe.Dispose();
            base.Dispose(disposing);
        }
    }
}
