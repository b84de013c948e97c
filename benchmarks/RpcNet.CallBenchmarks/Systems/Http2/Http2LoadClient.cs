using System.Diagnostics;
using System.Net;
using System.Net.Security;
using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>HttpClient over HTTP/2 with TLS. It opens further connections when all streams of one are in use.</summary>
internal sealed class Http2LoadClient : LoadClient
{
    private readonly HttpMessageInvoker _client;
    private readonly Uri _address;

    public Http2LoadClient(ServerAddress address)
    {
        _address = new Uri($"https://127.0.0.1:{address.Port}/");
        _client = new HttpMessageInvoker(new SocketsHttpHandler
        {
            EnableMultipleHttp2Connections = true,
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, shown, _, _) => LoadCertificate.IsExpected(shown, address),
            },
        });
    }

    public override Task ConnectAsync() => EchoAsync([1]);

    public override async Task CallAsync(byte[] payload, int worker, Workload workload)
    {
        while (!workload.Stopped)
        {
            var started = Stopwatch.GetTimestamp();
            try
            {
                await EchoAsync(payload);
                workload.Completed(started);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task EchoAsync(byte[] payload)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _address)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(payload),
        };
        using var response = await _client.SendAsync(request, CancellationToken.None);
        Check((await response.Content.ReadAsByteArrayAsync()).Length, payload.Length);
    }
}
