using System.Net;
using System.Net.Security;
using RpcNet.Testing;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Peer;

/// <summary>Prints what the ngtcp2 engine has loaded in this process.</summary>
internal static class LibraryReport
{
    public static async Task PrintAsync(bool connect)
    {
        if (Ngtcp2Transport.UnsupportedReason is { } reason)
        {
            Console.WriteLine($"unsupported: {reason}");
        }
        else if (connect)
        {
            await ConnectAsync();
            Console.WriteLine("connected");
        }

        if (NativeLibraries.Loaded?.Vulnerability is not null)
        {
            Console.WriteLine("vulnerable");
        }

        var files = File.ReadLines("/proc/self/maps")
            .Where(static line => line.Contains("/libngtcp2", StringComparison.Ordinal))
            .Select(static line => line[line.IndexOf('/')..]);
        foreach (var file in files.Distinct().Order(StringComparer.Ordinal))
        {
            Console.WriteLine(file);
        }
    }

    private static async Task ConnectAsync()
    {
        var transport = new Ngtcp2Transport();
        var limit = TimeSpan.FromMinutes(1);
        SslApplicationProtocol[] protocols = [new("test")];
        await using var listener = await transport.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = protocols,
            HandshakeTimeout = limit,
            IdleTimeout = limit,
            Tls = new TlsServerOptions
            {
                SelectIdentity = _ => TestCertificates.Shared.Server,
                ClientCertificates = ClientCertificateMode.None,
            },
        });
        await using var connection = await transport.ConnectAsync(new TransportConnectOptions
        {
            EndPoint = listener.LocalEndPoint,
            ApplicationProtocols = protocols,
            HandshakeTimeout = limit,
            IdleTimeout = limit,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = static _ => null },
        });
    }
}
