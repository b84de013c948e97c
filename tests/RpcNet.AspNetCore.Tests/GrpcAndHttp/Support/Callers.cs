using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json;
using Doors.Protos;
using Grpc.Core;
using Grpc.Net.Client;

namespace AspNetCore.Tests.GrpcAndHttp.Support;

public enum Door
{
    Contract,
    Grpc,
    Gateway,
    GrpcWeb,
    HttpLocal,
    HttpForwarded,
}

/// <summary>What a caller has seen.</summary>
/// <param name="Status">The status.</param>
/// <param name="Text">The answer, or the fault's message.</param>
/// <param name="Headers">The headers and trailers.</param>
internal sealed record Outcome(RpcStatusCode Status, string? Text, Dictionary<string, string> Headers);

/// <summary>One call that sends a text.</summary>
internal sealed record Call(RpcMethodKind Kind, string Text = "hello")
{
    public Dictionary<string, string> Headers { get; init; } = [];

    public bool IsIdempotent { get; init; }

    public TimeSpan? Timeout { get; init; }

    public CancellationToken Token { get; init; }

    public Call As(string? user) => user is null ? this : this with { Headers = new(Headers) { ["authorization"] = $"Bearer {user}" } };
}

/// <summary>Makes the same call through each door, with that door's usual client.</summary>
internal static class Callers
{
    private const int Http2FrameBytes = 16_384;

    public static bool IsHttp(this Door door) => door is Door.HttpLocal or Door.HttpForwarded;

    public static bool IsOutside(this Door door) => door is not (Door.Contract or Door.Grpc);

    public static bool Carries(this Door door, RpcMethodKind kind) =>
        door == Door.GrpcWeb ? kind is RpcMethodKind.Unary or RpcMethodKind.ServerStreaming : !door.IsHttp() || kind != RpcMethodKind.Bidirectional;

    public static async Task<Outcome> CallAsync(this Deployment deployment, Door door, Call call)
    {
        try
        {
            return await (door switch
            {
                Door.Contract => CallAsync(deployment.FrontScope.GetRequiredService<IContract>(), call),
                Door.Grpc => CallAsync(deployment.FrontScope.GetRequiredService<Probe.ProbeClient>(), call),
                Door.Gateway => CallAsync(new Probe.ProbeClient(ChooseChannel(deployment.Front, call)), call),
                Door.GrpcWeb => CallAsync(new Probe.ProbeClient(deployment.Front.GrpcWeb), call),
                _ => CallAsync(door == Door.HttpLocal ? deployment.Worker.Http : deployment.Front.Http, call),
            });
        }
        catch (OperationCanceledException) when (call.Token.IsCancellationRequested)
        {
            return new Outcome(RpcStatusCode.Cancelled, null, []);
        }
    }

    public static async Task<Outcome> CallAsync(this Probe.ProbeClient client, Call call)
    {
        var (note, seen) = (new Note { Text = call.Text }, new Dictionary<string, string>());
        var options = new CallOptions([.. call.Headers.Select(static h => new Metadata.Entry(h.Key, h.Value))], DateTime.UtcNow + call.Timeout, call.Token);
        Task<Metadata>? headers = null;
        try
        {
            switch (call.Kind)
            {
                case RpcMethodKind.Unary:
                    var unary = call.IsIdempotent ? client.ReadAsync(note, options) : client.AskAsync(note, options);
                    headers = unary.ResponseHeadersAsync;
                    return await EndAsync(RpcStatusCode.Ok, (await unary).Text, unary.GetTrailers());
                case RpcMethodKind.ServerStreaming:
                    var download = client.Download(note, options);
                    headers = download.ResponseHeadersAsync;
                    return await EndAsync(RpcStatusCode.Ok, (await download.ResponseStream.ReadAllAsync().SingleAsync()).Text, download.GetTrailers());
                case RpcMethodKind.ClientStreaming:
                    var upload = client.Upload(options);
                    headers = upload.ResponseHeadersAsync;
                    await SendAsync(upload.RequestStream);
                    return await EndAsync(RpcStatusCode.Ok, (await upload).Text, upload.GetTrailers());
                default:
                    var duplex = client.Converse(options);
                    headers = duplex.ResponseHeadersAsync;
                    await SendAsync(duplex.RequestStream);
                    return await EndAsync(RpcStatusCode.Ok, (await duplex.ResponseStream.ReadAllAsync().SingleAsync()).Text, duplex.GetTrailers());
            }
        }
        catch (RpcException e)
        {
            return await EndAsync((RpcStatusCode)e.StatusCode, e.Status.Detail, e.Trailers);
        }

        // A write can fail because the call has ended. The response says how.
        async Task SendAsync(IClientStreamWriter<Note> input)
        {
            await input.WriteAsync(note).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await input.CompleteAsync();
        }

        async Task<Outcome> EndAsync(RpcStatusCode status, string text, Metadata trailers)
        {
            await ((Task)headers!).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var entry in trailers.Concat(headers.IsCompletedSuccessfully ? headers.Result : []).Where(static e => !e.IsBinary))
            {
                seen[entry.Key] = entry.Value;
            }

            return new Outcome(status, text, seen);
        }
    }

    public static async Task<Outcome> CallAsync(this IContract client, Call call)
    {
        var (metadata, seen) = (new RpcMetadata(), new Dictionary<string, string>());
        call.Headers.ToList().ForEach(h => metadata.Add(h.Key, h.Value));
        client = client.WithCallOptions(new RpcCallOptions { Metadata = metadata, Timeout = call.Timeout, OnResponseMetadata = Note, OnTrailers = Note });
        try
        {
            var text = call.Kind switch
            {
                RpcMethodKind.Unary => await (call.IsIdempotent ? client.ReadAsync(call.Text, call.Token) : client.AskAsync(call.Text, call.Token)),
                RpcMethodKind.ServerStreaming => await client.DownloadAsync(call.Text, call.Token).SingleAsync(),
                RpcMethodKind.ClientStreaming => await client.UploadAsync(new MemoryStream(Encoding.UTF8.GetBytes(call.Text)), call.Token),
                _ => await client.ConverseAsync(new[] { call.Text }.ToAsyncEnumerable(), call.Token).SingleAsync(),
            };
            return new Outcome(RpcStatusCode.Ok, text, seen);
        }
        catch (RpcFaultException e)
        {
            return new Outcome(e.Status, e.Message, seen);
        }

        void Note(RpcMetadata entries) => entries.ToList().ForEach(e => seen[e.Key] = e.Value.ToString());
    }

    /// <summary>
    /// A call that can be answered while it's still sending gets its own connection. HttpClient may then send DATA after its own RST_STREAM, and
    /// Kestrel closes the connection for that. Other calls on it would fail, or be sent again without their messages.
    /// </summary>
    private static GrpcChannel ChooseChannel(Site site, Call call) =>
        call.Kind is RpcMethodKind.ClientStreaming or RpcMethodKind.Bidirectional || call.Text.Length > Http2FrameBytes
            ? site.OpenGrpcChannel()
            : site.Grpc;

    private static async Task<Outcome> CallAsync(HttpClient http, Call call)
    {
        var method = call.Kind switch { RpcMethodKind.Unary => call.IsIdempotent ? "Read" : "Ask", RpcMethodKind.ServerStreaming => "Download", _ => "Upload" };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/doors.v1.Contract/{method}")
        {
            Content = call.Kind == RpcMethodKind.ClientStreaming ? new StringContent(call.Text) : JsonContent.Create(new { text = call.Text }),
        };
        call.Headers.ToList().ForEach(h => request.Headers.TryAddWithoutValidation(h.Key, h.Value));
        using var response = await http.SendAsync(request, call.Token);
        var seen = response.Headers.ToDictionary(static h => h.Key.ToLowerInvariant(), static h => string.Join(',', h.Value));
        var body = await response.Content.ReadAsStreamAsync();
        var json = response.Content.Headers.ContentType?.MediaType == "text/event-stream"
            ? JsonElement.Parse((await SseParser.Create(body).EnumerateAsync().LastAsync()).Data)
            : JsonSerializer.Deserialize<JsonElement>(body);
        return json.ValueKind == JsonValueKind.String
            ? new Outcome(RpcStatusCode.Ok, json.GetString(), seen)
            : new Outcome(Enum.Parse<RpcStatusCode>(json.GetProperty("code").GetString()!), json.TryGetProperty("detail", out var detail) ? detail.GetString() : null, seen);
    }
}
