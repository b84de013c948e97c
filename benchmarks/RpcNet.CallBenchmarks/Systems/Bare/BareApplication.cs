using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Patterns;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>
/// The patterns without a framework: one SslStream with mutual TLS, on the thread pool. It has no serializer, flow
/// control, deadlines or scopes.
/// </summary>
internal sealed class BareApplication : IApplication
{
    public static readonly byte[] Text = Encoding.UTF8.GetBytes(PatternData.Text);

    public async Task<(IHost Host, int Port)> StartServerAsync(string certificates)
    {
        var host = await StartHostAsync(certificates);
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _ = ServeAsync(listener, certificates);
        return (host, ((IPEndPoint)listener.LocalEndpoint).Port);
    }

    public async Task<PatternClient> StartClientAsync(string certificates, int port)
    {
        var host = await StartHostAsync(certificates);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificates = [CertificateFolder.LoadIdentity(certificates)],
            CertificateChainPolicy = CertificateFolder.LoadTrust(certificates),
        });
        return new BarePatternClient(host, new BareLink(tls));
    }

    private static async Task<IHost> StartHostAsync(string certificates)
    {
        var settings = new HostApplicationBuilderSettings { ContentRootPath = certificates };
        settings.Args = ["--Logging:LogLevel:Default=Warning"];
        var host = Host.CreateApplicationBuilder(settings).Build();
        await host.StartAsync();
        return host;
    }

    private static async Task ServeAsync(TcpListener listener, string certificates)
    {
        var socket = await listener.AcceptSocketAsync();
        socket.NoDelay = true;
        await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificate = CertificateFolder.LoadIdentity(certificates),
            ClientCertificateRequired = true,
            CertificateChainPolicy = CertificateFolder.LoadTrust(certificates),
        });
        var link = new BareLink(tls);
        await link.ReadAllAsync(new Service(link).Handle);
    }

    private sealed class Service(BareLink link)
    {
        private readonly ConcurrentDictionary<int, bool> _cancelled = new();

        public void Handle(BareFrame frame)
        {
            if (frame.Kind == BareKind.Cancel)
            {
                _cancelled[frame.Call] = true;
                return;
            }

            _ = frame.Kind switch
            {
                BareKind.Echo => link.SendAsync(BareKind.End, frame.Call, frame.Number, frame.Bytes.ToArray()),
                BareKind.Page => link.SendAsync(BareKind.End, frame.Call, frame.Number, PatternData.Page),
                BareKind.List => ListAsync(frame.Call, frame.Number),
                BareKind.Generate => GenerateAsync(frame.Call),
                BareKind.Wait => WaitAsync(frame.Call),
                BareKind.Download => DownloadAsync(frame.Call),
                _ => link.SendAsync(BareKind.End, frame.Call),
            };
        }

        private async Task ListAsync(int call, long count)
        {
            for (var i = 0L; i < count && !_cancelled.ContainsKey(call); i++)
            {
                await link.SendAsync(BareKind.Item, call, i, Text);
            }

            await link.SendAsync(BareKind.End, call);
        }

        private async Task GenerateAsync(int call)
        {
            while (!_cancelled.ContainsKey(call))
            {
                await Task.Delay(PatternData.TokenInterval);
                await link.SendAsync(BareKind.Item, call, Stopwatch.GetTimestamp(), Text);
            }

            await link.SendAsync(BareKind.End, call);
        }

        private async Task WaitAsync(int call)
        {
            await Task.Delay(PatternData.Wait);
            await link.SendAsync(BareKind.End, call, 1, Text);
        }

        private async Task DownloadAsync(int call)
        {
            using var file = new MemoryStream(PatternData.File, writable: false);
            var buffer = new byte[PatternData.ChunkBytes];
            while (await file.ReadAsync(buffer) is var read and > 0)
            {
                await link.SendAsync(BareKind.Item, call, 0, buffer.AsSpan(0, read));
            }

            await link.SendAsync(BareKind.End, call);
        }
    }
}
