using System.Collections.Immutable;
using System.Text.Json;
using RpcNet.Descriptions.Internal;

namespace RpcNet.Descriptions;

/// <summary>
/// What a server offers: its methods with the JSON Schema of their messages. With it, a program calls methods with JSON and without their
/// contract. Immutable.
/// </summary>
public sealed class RpcServerDescription
{
    private static readonly RpcUnaryMethod<string, string> Describe = new(
        "rpcnet.Describe", "Messages", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>(), idempotent: true);

    private RpcServerDescription(JsonElement json)
    {
        Json = json;
        var definitions = new Schema.Definitions();
        Methods = [.. json.GetProperty("methods").EnumerateArray().Select(m => new RpcMethodDescription(m, definitions))];
        definitions.Complete(json.TryGetProperty(Keywords.Definitions, out var types) ? types : default);
    }

    /// <summary>
    /// The description as the server sent it: "methods" and, for the types that several schemas use, "$defs". design/wire-protocol.md
    /// defines it.
    /// </summary>
    public JsonElement Json { get; }

    /// <summary>The methods, by name.</summary>
    public ImmutableArray<RpcMethodDescription> Methods { get; }

    /// <summary>Asks a server for its description.</summary>
    /// <param name="invoker">Calls the server, such as a channel.</param>
    /// <param name="prefix">The beginning of the method names to describe, such as "shop.v1.Orders/"; "" for all.</param>
    /// <param name="options">The call's options.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="RpcFaultException">
    /// The call failed. Unimplemented means that the server doesn't describe its messages.
    /// </exception>
    public static async ValueTask<RpcServerDescription> GetAsync(
        RpcInvoker invoker, string prefix = "", RpcCallOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(invoker);
        ArgumentNullException.ThrowIfNull(prefix);
        try
        {
            return Parse(await invoker.InvokeUnaryAsync(Describe, prefix, options, cancellationToken).ConfigureAwait(false));
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unimplemented)
        {
            throw new RpcFaultException(
                RpcStatusCode.Unimplemented,
                "The server doesn't describe its messages. Call it with its contract.",
                innerException: e);
        }
        catch (RpcSerializationException e)
        {
            throw new RpcFaultException(RpcStatusCode.Internal, e.Message, innerException: e);
        }
    }

    /// <summary>Reads a description that was saved from <see cref="Json"/>.</summary>
    /// <exception cref="RpcSerializationException">The text isn't a description.</exception>
    public static RpcServerDescription Parse(string json)
    {
        ArgumentNullException.ThrowIfNull(json);
        try
        {
            return new RpcServerDescription(JsonElement.Parse(json));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentException or OverflowException)
        {
            throw new RpcSerializationException($"The server's description of its messages can't be read: {e.Message}", e);
        }
    }
}
