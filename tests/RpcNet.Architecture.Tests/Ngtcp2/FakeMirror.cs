using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace RpcNet.Architecture.Tests.Ngtcp2;

/// <summary>Serves files over HTTP on loopback. It also answers requests that are sent to it as a proxy.</summary>
internal sealed class FakeMirror : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    public FakeMirror()
    {
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Address => $"http://{_listener.LocalEndpoint}";

    /// <summary>By their paths, without the first slash.</summary>
    public ConcurrentDictionary<string, byte[]> Files { get; } = [];

    /// <summary>The first line and the headers of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>The status for the files that the mirror has.</summary>
    public int Status { get; set; } = 200;

    public void Add(FakeBuild build)
    {
        foreach (var (name, content) in build.CreateDebs())
        {
            Files[$"{FakeBuild.Pool}/{name}"] = content;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync(_stop.Token);
            using var reader = new StreamReader(client.GetStream());
            var request = "";
            while (await reader.ReadLineAsync(_stop.Token) is { Length: > 0 } line)
            {
                request += line + "\n";
            }

            Requests.Enqueue(request);
            var path = Uri.UnescapeDataString(new Uri(new Uri(Address), request.Split(' ')[1]).AbsolutePath[1..]);
            var status = Files.TryGetValue(path, out var content) ? Status : 404;
            content ??= [];
            var head = $"HTTP/1.1 {status} Status\r\nContent-Length: {content.Length}\r\nConnection: close\r\n\r\n";
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head), _stop.Token);
            await client.GetStream().WriteAsync(content, _stop.Token);
        }
    }
}
