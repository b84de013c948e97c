using System.Net;
using RpcNet.Cluster.Links;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>The cluster's connections are replaced when they have lost their streams, as those of calls are.</summary>
public sealed class LostStreamTests
{
    private readonly LossyTransport _engine = new(new TcpTransport { AllowTls12 = Needs.Tls12 });

    private readonly TransportListenerOptions _options = new()
    {
        EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
        ApplicationProtocols = [new("test")],
        IdleTimeout = TimeSpan.FromMinutes(1),
        Tls = new TlsServerOptions
        {
            SelectIdentity = static _ => TestCertificates.Shared.Server,
            ValidateClient = TestCertificates.Shared.Trust,
        },
    };

    [Fact]
    public async Task Agent_WhoseConnectionHasLostItsStreams_ConnectsAgain()
    {
        await using var agent = await new AgentTransport(_engine).ListenAsync(_options, CancellationToken.None);

        _engine.StreamLosses.Single().SetResult();

        await Eventually.True(() => _engine.StreamLosses.Count > 1);
    }

    [Fact]
    public async Task Links_WhoseConnectionHasLostItsStreams_NoLongerChooseIt()
    {
        await using var listener = await _engine.ListenAsync(_options, CancellationToken.None);
        var options = new TransportConnectOptions
        {
            EndPoint = listener.LocalEndPoint,
            ApplicationProtocols = _options.ApplicationProtocols,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        };
        await using var peer = await _engine.ConnectAsync(options, CancellationToken.None);
        await using var accepted = await listener.AcceptAsync();
        var links = new LinkConnection(TimeProvider.System);
        var adopted = links.AdoptAsync(accepted, isOwn: false, CancellationToken.None);
        Assert.True(links.IsUsable);

        _engine.StreamLosses.Single().SetResult();

        Assert.False(links.IsUsable);
        Assert.False(adopted.IsCompleted);
    }
}
