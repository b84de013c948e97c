using System.Net;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Certificate validators that never return: the handshake timeout applies to them too.</summary>
public sealed class Ngtcp2CertificateValidationTests : IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_handshake = TimeSpan.FromSeconds(3);

    private static readonly PeerCertificateValidator s_trust = CertificateValidators.CustomTrust(() => TestCertificates.Shared.Roots);

    private readonly ManualResetEventSlim _release = new();
    private readonly SemaphoreSlim _validating = new(0);
    private int _validated;

    public void Dispose()
    {
        _release.Dispose();
        _validating.Dispose();
    }

    [Fact]
    public async Task ValidatorOfAListener_NeverReturns_PlaceIsFreeAfterTheHandshakeTimeout()
    {
        await using var pair = await StartAsync(HangOnce);
        var listener = (Listener)pair.Listener;
        var options = new TransportConnectOptions
        {
            ApplicationProtocols = [Ngtcp2Pair.Protocol],
            EndPoint = pair.Listener.LocalEndPoint,
            HandshakeTimeout = s_limit,
            IdleTimeout = s_limit,
            Tls = new TlsClientOptions
            {
                TargetHost = "localhost",
                SelectIdentity = static () => TestCertificates.Shared.Client,
                ValidateServer = s_trust,
            },
        };
        var connecting = Assert.ThrowsAsync<TransportException>(() => pair.Transport.ConnectAsync(options).AsTask());
        Assert.True(await _validating.WaitAsync(s_limit));
        Assert.Equal(1, listener.Handshakes.HalfOpen);
        var failure = await connecting.WaitAsync(s_limit);

        Assert.Equal(TransportError.ConnectionRefused, failure.Error);
        using var limit = new CancellationTokenSource(s_limit);
        await Eventually.True(() => listener.Handshakes.HalfOpen <= 0, limit.Token);

        // A result that comes later has no effect.
        var accepting = pair.Listener.AcceptAsync(limit.Token).AsTask();
        _release.Set();
        await using var client = await pair.Transport.ConnectAsync(options, limit.Token);
        await using var server = await accepting;
        await Ngtcp2PacketTests.EchoAsync(client, server).WaitAsync(s_limit);
        Assert.Equal(0, listener.Handshakes.HalfOpen);
    }

    private static async Task<Ngtcp2Pair> StartAsync(PeerCertificateValidator validate) =>
        await Ngtcp2Pair.StartAsync(
            new TransportListenerOptions
            {
                ApplicationProtocols = [Ngtcp2Pair.Protocol],
                EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
                HandshakeTimeout = s_handshake,
                IdleTimeout = s_limit,
                Tls = new TlsServerOptions
                {
                    SelectIdentity = _ => TestCertificates.Shared.Server,
                    ClientCertificates = ClientCertificateMode.Required,
                    ValidateClient = validate,
                },
            },
            new Ngtcp2TransportOptions());

    private string? HangOnce(PeerCertificateContext context)
    {
        if (Interlocked.Increment(ref _validated) == 1)
        {
            _validating.Release();
            _release.Wait(s_limit + s_limit);
        }

        return s_trust(context);
    }
}
