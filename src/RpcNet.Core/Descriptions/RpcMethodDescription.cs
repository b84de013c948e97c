using System.Runtime.CompilerServices;
using System.Text.Json;
using RpcNet.Descriptions.Internal;
using RpcNet.JsonForms;

namespace RpcNet.Descriptions;

/// <summary>A method of a server that this process has no contract for. Converts its messages between JSON and payloads. Immutable.</summary>
/// <remarks>All members can be called concurrently.</remarks>
public sealed class RpcMethodDescription
{
    private readonly RpcUnaryMethod<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> _unary;
    private readonly RpcStreamingMethod<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> _streaming;
    private readonly ErrorSchemas? _errors;

    internal RpcMethodDescription(JsonElement json, Schema.Definitions definitions)
    {
        Json = json;
        FullName = json.GetProperty("name").GetString() ?? "";
        Kind = Enum.Parse<RpcMethodKind>(json.GetProperty("kind").GetString() ?? "");
        Idempotent = json.TryGetProperty("idempotent", out var idempotent) && idempotent.GetBoolean();
        Timeout = json.TryGetProperty("timeoutMilliseconds", out var timeout) ? TimeSpan.FromMilliseconds(timeout.GetInt64()) : null;
        Request = Read("request");
        Input = Read("input");
        Output = Read("output");
        _errors = json.TryGetProperty("errors", out var errors) ? new(errors, definitions) : null;
        var slash = FullName.LastIndexOf('/');
        (ServiceName, Name) = slash > 0 ? (FullName[..slash], FullName[(slash + 1)..]) : throw new FormatException($"'{FullName}' isn't a method name");
        _unary = new(ServiceName, Name, RpcMarshaller.Raw, RpcMarshaller.Raw, Idempotent, Timeout);
        var kind = Kind == RpcMethodKind.Unary ? RpcMethodKind.ServerStreaming : Kind;
        _streaming = new(ServiceName, Name, kind, RpcMarshaller.Raw, RpcMarshaller.Raw, RpcMarshaller.Raw, Idempotent, Timeout);

        Schema? Read(string message) => json.TryGetProperty(message, out var schema) ? new Schema(schema, definitions) : null;
    }

    /// <summary>The full name: "service/method".</summary>
    public string FullName { get; }

    /// <summary>The service's name.</summary>
    public string ServiceName { get; }

    /// <summary>The method's name.</summary>
    public string Name { get; }

    /// <summary>The kind of call.</summary>
    public RpcMethodKind Kind { get; }

    /// <summary>Whether the method can safely run twice.</summary>
    public bool Idempotent { get; }

    /// <summary>The default deadline of calls; null for none.</summary>
    public TimeSpan? Timeout { get; }

    /// <summary>The description as the server sent it. "request", "input" and "output" are schemas; one that's absent has no message.</summary>
    public JsonElement Json { get; }

    /// <summary>The arguments; null without any.</summary>
    internal Schema? Request { get; }

    /// <summary>A message of the client's stream; null without one.</summary>
    internal Schema? Input { get; }

    /// <summary>The result, or a message of the server's stream; null without one.</summary>
    internal Schema? Output { get; }

    /// <summary>Makes a call of any kind.</summary>
    /// <param name="invoker">Calls the server, such as a channel.</param>
    /// <param name="arguments">An object with the arguments by name. A single argument can also stand alone.</param>
    /// <param name="input">The client's stream; null for methods without one.</param>
    /// <param name="options">The call's options.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The messages of the server's stream; the single result; or nothing from a method without a result.</returns>
    /// <exception cref="JsonException">The JSON doesn't match the method. The message names the place. Nothing was sent, unless it's in the stream.</exception>
    /// <exception cref="RpcFaultException">The call failed.</exception>
    public IAsyncEnumerable<JsonElement> InvokeAsync(
        RpcInvoker invoker,
        JsonElement arguments,
        IAsyncEnumerable<JsonElement>? input = null,
        RpcCallOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        var call = CallAsync(invoker, () => WriteRequest(arguments), input?.Select(WriteInput), options, cancellationToken);
        return _errors?.WithErrorData(call, CancellationToken.None) ?? call;
    }

    /// <summary>Makes a call with payloads that were converted already.</summary>
    internal IAsyncEnumerable<JsonElement> InvokeConvertedAsync(
        RpcInvoker invoker, ReadOnlyMemory<byte> request, IAsyncEnumerable<ReadOnlyMemory<byte>>? input, RpcCallOptions? options, CancellationToken cancellationToken)
    {
        var call = CallAsync(invoker, () => request, input, options, cancellationToken);
        return _errors?.WithErrorData(call, CancellationToken.None) ?? call;
    }

    private async IAsyncEnumerable<JsonElement> CallAsync(
        RpcInvoker invoker,
        Func<ReadOnlyMemory<byte>> writeRequest,
        IAsyncEnumerable<ReadOnlyMemory<byte>>? input,
        RpcCallOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(invoker);
        var request = writeRequest();
        if (Kind == RpcMethodKind.Unary)
        {
            var response = await invoker.InvokeUnaryAsync(_unary, request, options, cancellationToken).ConfigureAwait(false);
            if (Output is not null)
            {
                yield return ReadOutput(response);
            }

            yield break;
        }

        var items = Kind == RpcMethodKind.ServerStreaming ? null : input ?? AsyncEnumerable.Empty<ReadOnlyMemory<byte>>();
        if (Kind == RpcMethodKind.ClientStreaming)
        {
            var response = await invoker.InvokeClientStreamingAsync(_streaming, request, items!, options, cancellationToken).ConfigureAwait(false);
            if (Output is not null)
            {
                yield return ReadOutput(response);
            }

            yield break;
        }

        // A Stream begins with an empty chunk. It only says something if no bytes follow: that the Stream isn't null.
        var isStream = Output?.Find(Keywords.Chunks)?.ValueKind == JsonValueKind.True;
        JsonElement? empty = null;
        var count = 0L;
        await foreach (var item in invoker.InvokeStreaming(_streaming, request, items, options, cancellationToken).ConfigureAwait(false))
        {
            var message = ReadOutput(item);
            if (isStream && message.ValueKind == JsonValueKind.String && message.ValueEquals(""))
            {
                empty = message;
                continue;
            }

            count++;
            yield return message;
        }

        if (count == 0 && empty is not null)
        {
            yield return empty.Value;
        }
    }

    /// <summary>Makes a call without a client's stream, and drops what it returns.</summary>
    internal async ValueTask InvokeRawAsync(RpcInvoker invoker, ReadOnlyMemory<byte> request, RpcCallOptions? options, CancellationToken cancellationToken)
    {
        if (Kind == RpcMethodKind.Unary)
        {
            await invoker.InvokeUnaryAsync(_unary, request, options, cancellationToken).ConfigureAwait(false);
            return;
        }

        await foreach (var item in invoker.InvokeStreaming(_streaming, request, input: null, options, cancellationToken).ConfigureAwait(false))
        {
            _ = item;
        }
    }

    /// <summary>Converts the arguments to a payload.</summary>
    /// <param name="arguments">As in <see cref="InvokeAsync"/>.</param>
    /// <exception cref="JsonException">The JSON doesn't match the method. The message names the place.</exception>
    public ReadOnlyMemory<byte> WriteRequest(JsonElement arguments) => WriteRequest(new JsonSource(arguments));

    /// <exception cref="JsonException">The JSON doesn't match the method. The message names the line and the place.</exception>
    internal ReadOnlyMemory<byte> WriteRequest(JsonSource source)
    {
        var arguments = source.Value;
        if (Request is not { } schema)
        {
            return arguments.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null
                || (arguments.ValueKind == JsonValueKind.Object && !arguments.EnumerateObject().Any())
                ? default
                : throw new JsonException($"{FullName} has no parameters. Leave the JSON out.");
        }

        if (schema.Wire != Keywords.Arguments || schema.Members is not { } parameters)
        {
            return WriteValue(schema, source, "request");
        }

        source.Convert(JsonRules.Check, name: null, fallback: "null"u8);
        var isGiven = arguments.ValueKind != JsonValueKind.Undefined;
        var mayHideDefault = !isGiven && parameters is { HasDefaults: false, All: [{ Schema.AllowsNull: true }] };
        return !mayHideDefault && parameters.IsFirstArgument(isGiven ? arguments : JsonElement.Parse("{}"))
            ? source.Convert(parameters.Form.ReadFirst, parameters.All[0].Name, fallback: "{}"u8)
            : source.Convert(parameters.Form.Read, name: null, fallback: "{}"u8);
    }

    /// <summary>Converts a message of the client's stream to a payload.</summary>
    /// <exception cref="JsonException">The JSON doesn't match the method. The message names the place.</exception>
    public ReadOnlyMemory<byte> WriteInput(JsonElement item) => WriteInput(new JsonSource(item));

    /// <exception cref="JsonException">The JSON doesn't match the method. The message names the line and the place.</exception>
    internal ReadOnlyMemory<byte> WriteInput(JsonSource item) =>
        Input is { } schema ? WriteValue(schema, item, "input") : throw new JsonException($"{FullName} doesn't take a stream.");

    /// <summary>Converts the result, or a message of the server's stream, to JSON.</summary>
    /// <exception cref="RpcFaultException">Internal; the payload isn't what the server has described.</exception>
    public JsonElement ReadOutput(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return Output is not { } schema ? JsonElement.Parse("null")
                : schema.Wire == Keywords.Raw ? JsonElement.Parse($"\"{Convert.ToBase64String(payload.Span)}\"")
                : schema.ToJson(payload);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The payload and its description come from a peer, and a converter can throw any exception for them.
            var message = $"The response of {FullName} isn't what the server describes: {e.Message}";
            throw new RpcFaultException(RpcStatusCode.Internal, message, innerException: e);
        }
    }

    /// <summary>Creates arguments that the method accepts, as an example for people.</summary>
    /// <returns>Null for a method without arguments.</returns>
    public string? CreateExampleRequest() => Request is { } schema ? ExampleWriter.Write(schema) : null;

    /// <summary>Creates a message for the client's stream, as an example for people.</summary>
    /// <returns>Null for a method without such a stream.</returns>
    public string? CreateExampleInput() => Input is { } schema ? ExampleWriter.Write(schema) : null;

    /// <inheritdoc/>
    public override string ToString() => FullName;

    private static ReadOnlyMemory<byte> WriteValue(Schema schema, JsonSource source, string name)
    {
        source.Convert(JsonRules.Check, name: null, fallback: "null"u8);
        var json = source.Value;
        if (schema.Wire == Keywords.Raw)
        {
            return json.ValueKind == JsonValueKind.String && json.TryGetBytesFromBase64(out var bytes)
                ? bytes
                : throw source.Error(position: 0, name, $"expected {ScalarForms.Bytes.Expected}, such as \"AAE=\"");
        }

        return source.Convert(schema.Read, name, fallback: "null"u8);
    }
}
