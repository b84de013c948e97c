using System.Diagnostics;
using System.Net;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Transports.Peer;

/// <summary>A TCP client whose idle timeout is longer than its deadlines, so that silence alone can't move its calls.</summary>
internal static class PatientClient
{
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Runs a server and its client, and a shell command between their calls.</summary>
    public static async Task RunAsync(IPAddress target, string command)
    {
        var identity = TestCertificates.Shared.Server;
        var server = new RpcServer(new RpcServiceMap().AddService<ISizes>(new Sizes()).AddService<IOnce>(new Once()), new RpcServerOptions());
        await using var listener = await RpcListener.StartAsync(
            new TcpTransport(),
            new IPEndPoint(target, 0),
            new TlsServerOptions { SelectIdentity = _ => identity, ClientCertificates = ClientCertificateMode.None },
            [server],
            static options => new TransportListenerOptions
            {
                EndPoint = options.EndPoint,
                Tls = options.Tls,
                ApplicationProtocols = options.ApplicationProtocols,
                IdleTimeout = s_idleTimeout,
            });
        await using var channel = new RpcChannel(new TcpTransport(), new RpcChannelOptions
        {
            Target = listener.LocalEndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = static _ => null },
            IdleTimeout = s_idleTimeout,
            PauseTimeout = Timeout.InfiniteTimeSpan,
        });
        var options = new RpcCallOptions { Timeout = s_idleTimeout / 2, WaitForReady = true };
        await channel.CreateClient<ISizes>(options).ExchangeAsync([], responseBytes: 1);

        using (var change = Process.Start("sh", ["-c", command]))
        {
            await change.WaitForExitAsync();
            Console.WriteLine($"change: {change.ExitCode}");
        }

        Console.WriteLine($"read: {(await channel.CreateClient<ISizes>(options).ExchangeAsync([], responseBytes: 1)).Length}");
        Console.WriteLine($"write: {await channel.CreateClient<IOnce>(options).CallAsync(waits: false)}");
        Console.WriteLine($"connections: {server.Connections}");
    }
}
