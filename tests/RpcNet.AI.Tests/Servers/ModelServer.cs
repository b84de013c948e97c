using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;

namespace RpcNet.AI.Tests.Servers;

/// <summary>An HTTP request, without the header Host.</summary>
internal sealed record ServerRequest(string Path, string[] Headers, JsonNode Body);

/// <summary>An HTTP response, whose body is sent in parts.</summary>
internal sealed record ServerReply(int Status, string Type, IReadOnlyList<string> Parts)
{
    public string[] Headers { get; init; } = [];

    /// <summary>Whether the connection is reset after the parts, before the body has ended.</summary>
    public bool IsReset { get; init; }

    /// <summary>Closes the connection without a response.</summary>
    public static ServerReply None { get; } = new(0, "", []);
}

/// <summary>A server on loopback with the APIs of OpenAI, Anthropic and Ollama.</summary>
internal sealed class ModelServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _serving;

    public ModelServer()
    {
        _listener.Start(4096);
        Address = new Uri($"http://{_listener.LocalEndpoint}");
        _serving = Task.Run(AcceptAsync);
    }

    public Uri Address { get; }

    public TinyModel Model { get; } = new();

    public ConcurrentQueue<ServerRequest> Requests { get; } = [];

    /// <summary>Creates the right reply.</summary>
    public Func<ServerRequest, TinyModel, ServerReply> Answer { get; init; } = ApiFormats.Answer;

    /// <summary>Replaces the right reply.</summary>
    public Func<ServerRequest, ServerReply, ServerReply> Change { get; set; } = static (_, reply) => reply;

    /// <summary>Replies wait for it.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    /// <summary>Chooses requests that never get a reply.</summary>
    public Func<ServerRequest, bool> Hangs { get; set; } = static _ => false;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _serving;
        _listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(ServeAsync(await _listener.AcceptSocketAsync(_stopping.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var reader = new StreamReader(stream, Encoding.Latin1);
        try
        {
            while (await ReadAsync(reader) is { } request)
            {
                Requests.Enqueue(request);
                await (Hangs(request) ? new TaskCompletionSource().Task : Gate).WaitAsync(_stopping.Token);
                var reply = Change(request, Answer(request, Model));
                if (reply.Status == 0)
                {
                    return;
                }

                var head = $"HTTP/1.1 {reply.Status} Status\r\nContent-Type: {reply.Type}\r\nTransfer-Encoding: chunked\r\n{string.Concat(reply.Headers.Select(static h => h + "\r\n"))}\r\n";
                var chunks = reply.Parts.Select(static p => $"{Encoding.UTF8.GetByteCount(p):x}\r\n{p}\r\n");
                await stream.WriteAsync(Encoding.UTF8.GetBytes(head + string.Concat(chunks) + (reply.IsReset ? "" : "0\r\n\r\n")), _stopping.Token);
                if (reply.IsReset)
                {
                    return;
                }
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client has gone, or the test has ended.
        }
    }

    private async Task<ServerRequest?> ReadAsync(StreamReader reader)
    {
        var lines = new List<string>();
        while (await reader.ReadLineAsync(_stopping.Token) is { Length: > 0 } line)
        {
            lines.Add(line);
        }

        if (lines.Find(static l => l.StartsWith("Content-Length:", StringComparison.OrdinalIgnoreCase)) is not { } length)
        {
            return null;
        }

        var body = new char[int.Parse(length.Split(':')[1])];
        return await reader.ReadBlockAsync(body, _stopping.Token) < body.Length ? null : new ServerRequest(
            lines[0].Split(' ')[1], [.. lines.Skip(1).Where(static l => !l.StartsWith("Host:")).Order()], JsonNode.Parse(Encoding.Latin1.GetBytes(body))!);
    }
}
