using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using RpcNet.Client;
using RpcNet.Descriptions;
using RpcNet.Descriptions.Internal;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Calls;

/// <summary>Calls methods for the page: with JSON, and without their contracts.</summary>
/// <param name="connect">Connects to a member; null if this dashboard can't call.</param>
/// <param name="getView">Returns the members and agents, since the page must not choose any other address.</param>
/// <param name="time">Measures the calls.</param>
internal sealed class CallConsole(MemberConnector? connect, Func<ClusterView> getView, TimeProvider time)
{
    private const string Advice = """
        Outside the environment Development, a member doesn't call others for the users of its dashboard, because it may call more than they may. Run 'rpcnet dashboard' on your own machine: it calls with your certificate.
        """;

    /// <summary>Leaves room for details and trailers.</summary>
    private const int MaxFaultLength = 16_384;

    private static readonly TimeSpan UnaryTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Answers with a member's methods: the server's description, and an example for each.</summary>
    public async Task DescribeAsync(HttpContext context)
    {
        Services services;
        try
        {
            var channel = await ConnectAsync(context.Request.Query["member"].ToString(), context.RequestAborted).ConfigureAwait(false);
            await using var closing = channel.ConfigureAwait(false);
            var description = await RpcServerDescription.GetAsync(channel.Invoker, cancellationToken: context.RequestAborted).ConfigureAwait(false);
            var examples = description.Methods.ToDictionary(static m => m.FullName, static m => new Example(m.CreateExampleRequest(), m.CreateExampleInput(), ListDefaults(m)));
            services = new Services { Description = description.Json, Examples = examples };
        }
        catch (RpcFaultException e)
        {
            services = new Services { Problem = RpcText.ToPrintable(e.Message) };
        }

        context.Response.ContentType = "application/json";
        await JsonSerializer.SerializeAsync(context.Response.Body, services, CallJson.Default.Services, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>Makes a call. The answer has a line of JSON for each message, and one for the end.</summary>
    public async Task CallAsync(HttpContext context)
    {
        context.Response.ContentType = "application/jsonl";
        var started = time.GetTimestamp();
        CallEnd end;
        var warnings = new List<string>();
        try
        {
            var call = await JsonSerializer.DeserializeAsync(context.Request.Body, CallJson.Default.Call, context.RequestAborted).ConfigureAwait(false)
                ?? throw new JsonException("There's no call.");
            var channel = await ConnectAsync(call.Member, context.RequestAborted).ConfigureAwait(false);
            await using var closing = channel.ConfigureAwait(false);
            var method = (await RpcServerDescription.GetAsync(channel.Invoker, call.Method, cancellationToken: context.RequestAborted).ConfigureAwait(false))
                .Methods.FirstOrDefault(m => m.FullName == call.Method) ?? throw new RpcFaultException(RpcStatusCode.Unimplemented, $"{call.Member} doesn't serve {call.Method}.");
            var options = new RpcCallOptions { Timeout = method.Kind == RpcMethodKind.Unary ? UnaryTimeout : Timeout.InfiniteTimeSpan };
            var request = Convert(ReadArguments(call), method.WriteRequest);
            var input = ReadInput(call)?.Select(item => Convert(item, method.WriteInput)).ToList();

            // The question about the method isn't part of the call.
            started = time.GetTimestamp();
            await foreach (var message in method.InvokeConvertedAsync(channel.Invoker, request, input?.ToAsyncEnumerable(), options, context.RequestAborted).ConfigureAwait(false))
            {
                await WriteLineAsync(context, JsonSerializer.SerializeToUtf8Bytes(new CallMessage(message), CallJson.Default.CallMessage)).ConfigureAwait(false);
            }

            end = new CallEnd(null, null, Measure());
        }
        catch (RpcFaultException e)
        {
            end = new CallEnd(e.Status.ToString(), RpcText.ToPrintable(FaultText.Of(e), MaxFaultLength), Measure());
        }
        catch (JsonException e)
        {
            end = new CallEnd("Not sent", RpcText.ToPrintable(e.Message), Measure());
        }

        end = end with { Warnings = warnings.Count > 0 ? warnings : null };
        await WriteLineAsync(context, JsonSerializer.SerializeToUtf8Bytes(end, CallJson.Default.CallEnd)).ConfigureAwait(false);

        double Measure() => Math.Round(time.GetElapsedTime(started).TotalMilliseconds, 2);

        ReadOnlyMemory<byte> Convert(JsonSource source, Func<JsonSource, ReadOnlyMemory<byte>> write)
        {
            var payload = write(source);
            warnings.AddRange(source.Warnings.Select(static w => RpcText.ToPrintable(w)));
            return payload;
        }
    }

    private static Dictionary<string, string?>? ListDefaults(RpcMethodDescription method) =>
        method.Request?.Members?.All.Where(static m => m.Default is not null).ToDictionary(static m => m.Name, ExampleWriter.FormatDefault);

    private static JsonSource ReadArguments(Call call)
    {
        if (call.Fields is not { } fields)
        {
            return call.ArgumentsText is { } text ? JsonSource.ParseTyped(text, "The text") : new JsonSource(call.Arguments);
        }

        var members = fields.Select(static f => $"\"{JsonEncodedText.Encode(f.Key)}\":{JsonSource.ParseTyped(f.Value ?? "null", f.Key).Value.GetRawText()}");
        return new JsonSource(JsonSource.ParseTyped($"{{{string.Join(',', members)}}}", "The form").Value);
    }

    private static IEnumerable<JsonSource>? ReadInput(Call call) =>
        call.InputText?.Split('\n').Select(static (line, i) => JsonSource.ParseLine(line, i + 1)).OfType<JsonSource>()
        ?? call.Input?.Select(static item => new JsonSource(item));

    private static async Task WriteLineAsync(HttpContext context, byte[] json)
    {
        await context.Response.Body.WriteAsync(json, context.RequestAborted).ConfigureAwait(false);
        await context.Response.Body.WriteAsync("\n"u8.ToArray(), context.RequestAborted).ConfigureAwait(false);
        await context.Response.Body.FlushAsync(context.RequestAborted).ConfigureAwait(false);
    }

    private async ValueTask<MemberChannel> ConnectAsync(string id, CancellationToken cancellationToken)
    {
        var view = connect is null ? throw new RpcFaultException(RpcStatusCode.PermissionDenied, Advice) : getView();
        if (view.Members.GetValueOrDefault(id) is not { Address: { } address } member)
        {
            return view.Agents.Values.Any(a => id == $"agents:name={a.Name}")
                ? await connect(id, cancellationToken).ConfigureAwait(false)
                : throw new RpcFaultException(RpcStatusCode.NotFound, $"No member or agent is called '{id}'.");
        }

        var channel = await connect(address, cancellationToken).ConfigureAwait(false);
        if ((channel.Invoker as RpcChannel)?.FindMismatch(member.Expect(view.Last.Cluster)) is { } mismatch)
        {
            await channel.DisposeAsync().ConfigureAwait(false);
            throw new RpcFaultException(RpcStatusCode.Unavailable, $"Cannot connect to {address}: {mismatch}.");
        }

        return channel;
    }

    internal sealed record Services
    {
        public JsonElement? Description { get; init; }

        /// <summary>By the method's full name.</summary>
        public Dictionary<string, Example>? Examples { get; init; }

        /// <summary>Why there's no description; null if there's one.</summary>
        public string? Problem { get; init; }
    }

    /// <summary>JSON that the method accepts; null where it takes none. The defaults are those of the optional arguments.</summary>
    internal sealed record Example(string? Request, string? Input, Dictionary<string, string?>? Defaults);

    /// <summary>The page sends JSON as the texts that were typed, because JavaScript would round its numbers.</summary>
    internal sealed record Call
    {
        public required string Member { get; init; }

        public required string Method { get; init; }

        public JsonElement Arguments { get; init; }

        /// <summary>The client's stream.</summary>
        public JsonElement[]? Input { get; init; }

        /// <summary>Instead of <see cref="Arguments"/>.</summary>
        public string? ArgumentsText { get; init; }

        /// <summary>Instead of <see cref="Arguments"/>: the JSON of each one, by name.</summary>
        public Dictionary<string, string?>? Fields { get; init; }

        /// <summary>Instead of <see cref="Input"/>: a line for each message.</summary>
        public string? InputText { get; init; }
    }

    internal sealed record CallMessage(JsonElement Message);

    internal sealed record CallEnd(string? Status, string? Text, double Duration, List<string>? Warnings = null);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(CallConsole.Services))]
[JsonSerializable(typeof(CallConsole.Call))]
[JsonSerializable(typeof(CallConsole.CallMessage))]
[JsonSerializable(typeof(CallConsole.CallEnd))]
internal sealed partial class CallJson : JsonSerializerContext;
