using System.Net.Security;
using System.Text.Json;
using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>HttpClient over HTTP/1.1 with TLS. It sends prepared JSON and doesn't parse the answer, so that the servers make the difference.</summary>
internal sealed class JsonLoadClient(ServerAddress address) : LoadClient
{
    public const string UnaryPath = "/benchmark.Echo/Unary";
    public const string OrderPath = "/benchmark.Echo/Order";

    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, shown, _, _) => LoadCertificate.IsExpected(shown, address) },
    });

    public override Task ConnectAsync() => Task.CompletedTask;

    public override Task CallAsync(byte[] payload, int worker, Workload workload) => EchoAsync(UnaryPath, "message", new EchoMessage(payload), workload);

    public override Task OrderAsync(Order order, Workload workload) => EchoAsync(OrderPath, "order", order, workload);

    public override ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task EchoAsync<T>(string path, string parameter, T value, Workload workload)
    {
        var uri = new Uri($"https://127.0.0.1:{address.Port}{path}");
        var json = JsonSerializer.SerializeToUtf8Bytes(new Dictionary<string, T> { [parameter] = value }, JsonSerializerOptions.Web);
        var expected = JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Web).Length;
        while (await workload.NextCallAsync() is { } due)
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, uri) { Content = new ByteArrayContent(json) { Headers = { ContentType = new("application/json") } } };
                using var response = await _client.SendAsync(request, CancellationToken.None);
                Check((await response.Content.ReadAsByteArrayAsync()).Length, expected);
                workload.Completed(due);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }
}
