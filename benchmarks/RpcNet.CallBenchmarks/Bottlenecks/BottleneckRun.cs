using System.Net;
using RpcNet.CallBenchmarks.Paths;
using RpcNet.CallBenchmarks.Systems;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Bottlenecks;

/// <summary>What happened at the bottleneck, in percent.</summary>
/// <param name="Lost">RpcNet's packets that were dropped.</param>
/// <param name="TcpShare">TCP's part of the bytes that got through.</param>
/// <param name="TcpLost">TCP's packets that were dropped.</param>
internal sealed record BottleneckResult(double Lost, double TcpShare, double TcpLost);

/// <summary>Runs one case with one algorithm, on a path of its own. The server and the clients are in this process.</summary>
internal static class BottleneckRun
{
    public static async Task<BottleneckResult> RunAsync(
        BottleneckCase work, Ngtcp2CongestionControl control, int pathNumber, TimeSpan duration)
    {
        using var path = new SimulatedPath(work.Path, pathNumber);
        using var certificate = LoadCertificate.Create();
        var identity = new TlsIdentity(certificate);
        var transport = new Ngtcp2Transport(new Ngtcp2TransportOptions { CongestionControl = control });
        await using var listener = await RpcListener.StartAsync(
            transport,
            new IPEndPoint(SimulatedPath.Server(pathNumber), 0),
            new TlsServerOptions { SelectIdentity = _ => identity, ClientCertificates = ClientCertificateMode.None },
            [new RpcServer(new RpcServiceMap().AddService<IDownloads>(new Downloads()), new RpcServerOptions())]);
        var options = new RpcChannelOptions
        {
            Target = new IPEndPoint(SimulatedPath.ServerFromClient(pathNumber), listener.LocalEndPoint.Port),
            Tls = new TlsClientOptions
            {
                TargetHost = "localhost",
                ValidateServer = CertificateValidators.CustomTrust(() => [certificate]),
            },
        };

        using var end = new CancellationTokenSource(duration);
        await Task.WhenAll(Enumerable.Range(0, work.Flows).Select(async flow =>
        {
            await using var channel = new RpcChannel(transport, options);
            await using var download = new TcpFlow(pathNumber);
            try
            {
                await CallAsync(channel.CreateClient<IDownloads>(), work, new Random(flow), end.Token);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // That is how it ends.
            }
        }));

        var (udp, tcp) = (path.ToClient.Udp, path.ToClient.Tcp);
        var tcpShare = 100.0 * tcp.DeliveredBytes / (tcp.DeliveredBytes + udp.DeliveredBytes);
        return new(udp.LossPercent, tcpShare, tcp.LossPercent);
    }

    private static async Task CallAsync(IDownloads client, BottleneckCase work, Random random, CancellationToken end)
    {
        if (work.CallBytes == 0)
        {
            await client.GetForeverAsync(end).CountAsync(end);
            return;
        }

        while (true)
        {
            await client.GetAsync(work.CallBytes, end);
            await Task.Delay(random.Next(2 * work.PauseMs), end);
        }
    }
}
