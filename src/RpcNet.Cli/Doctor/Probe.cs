using System.Net;
using RpcNet.Transports;

namespace RpcNet.Cli.Doctor;

/// <summary>One attempt to connect by one protocol, whatever the server's certificate is.</summary>
internal sealed class Probe
{
    /// <summary>Why there's no connection; null if there's one.</summary>
    public TransportException? Failure { get; private set; }

    /// <summary>What's known about the server's certificate; null if the server hasn't sent one.</summary>
    public Finding? Certificate { get; private set; }

    /// <summary>Whether somebody who speaks TLS has answered.</summary>
    public bool IsAnswered => Certificate is not null || Failure?.Error is null or TransportError.ApplicationProtocolMismatch or TransportError.AuthenticationFailed;

    public bool IsRefused => Failure?.Error == TransportError.ConnectionRefused;

    public static async Task<Probe> RunAsync(
        string protocol,
        ITransport transport,
        IPEndPoint server,
        string host,
        TlsIdentity? identity,
        ServerCertificate certificate,
        TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        var probe = new Probe();
        var options = new TransportConnectOptions
        {
            EndPoint = server,
            ApplicationProtocols = [RpcProtocol.Alpn],
            HandshakeTimeout = timeout,
            RequireQuic = protocol == "QUIC",
            Tls = new TlsClientOptions
            {
                TargetHost = host,
                SelectIdentity = () => identity,
                ValidateServer = context =>
                {
                    probe.Certificate = certificate.Examine(context);
                    return null;
                },
            },
        };
        try
        {
            var connection = await transport.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
        }
        catch (TransportException e)
        {
            probe.Failure = e;
        }

        return probe;
    }
}
