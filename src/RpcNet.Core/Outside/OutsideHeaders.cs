using System.Buffers;
using System.Buffers.Text;
using System.Collections.Frozen;
using System.Net;
using System.Text;

namespace RpcNet;

/// <summary>Converts between the HTTP headers of a caller outside and the metadata of its call, for every door that HTTP reaches.</summary>
internal static class OutsideHeaders
{
    /// <summary>The trailer in which a gRPC service says when to try again. A negative number means never.</summary>
    public const string RetryPushback = Framing.Faults.RetryPushback;

    public const string PreviousAttempts = "grpc-previous-rpc-attempts";
    public const string RichStatus = "grpc-status-details-bin";

    private const string ForwardedFor = "x-forwarded-for";

    private static readonly SearchValues<char> KeyCharacters = SearchValues.Create("-._0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>They describe one HTTP connection or its body.</summary>
    private static readonly FrozenSet<string> OfHttp = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "accept-encoding", "connection", "content-encoding", "content-length", "content-type", "expect", "host", "keep-alive", "proxy-authorization",
        "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade");

    /// <summary>The names of gRPC that are meant for the two ends of a call, not for one connection.</summary>
    private static readonly FrozenSet<string> OfGrpcCalls = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, PreviousAttempts, RetryPushback, RichStatus);

    /// <summary>Cookies are secrets of the web site, and the trace travels with the current activity.</summary>
    private static readonly FrozenSet<string> OfTheGateway = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "baggage", "cookie", "traceparent", "tracestate", ForwardedFor);

    /// <summary>Creates metadata that says where the caller is.</summary>
    public static RpcMetadata CreateMetadata(IPAddress? caller) => caller is null ? [] : new RpcMetadata { { ForwardedFor, caller.ToString() } };

    /// <summary>Adds headers, except those that aren't meant for the service.</summary>
    /// <exception cref="RpcFaultException">InvalidArgument: a binary header isn't base64.</exception>
    public static void AddAll<TValues>(RpcMetadata metadata, IEnumerable<KeyValuePair<string, TValues>> headers)
        where TValues : IReadOnlyList<string?>
    {
        foreach (var (name, values) in headers)
        {
            for (var i = 0; i < values.Count; i++)
            {
                Add(metadata, name, values[i] ?? "");
            }
        }
    }

    /// <summary>Whether a name belongs to HTTP or gRPC, so that metadata mustn't use it.</summary>
    public static bool IsReserved(string name) =>
        OfHttp.Contains(name) || (name.StartsWith("grpc-", StringComparison.OrdinalIgnoreCase) && !OfGrpcCalls.Contains(name));

    public static bool IsKey(string? name) => name is { Length: > 0 } && !name.AsSpan().ContainsAnyExcept(KeyCharacters);

    /// <summary>HTTP allows only printable ASCII. In any other text, the other characters and "%" are percent-encoded.</summary>
    /// <remarks>Separators stay as they are, so a header such as Location keeps its structure.</remarks>
    public static string ToHeaderValue(string text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? string.Concat(text.EnumerateRunes().Select(Escape)) : text;

    private static string Escape(Rune character) =>
        character.Value is >= ' ' and <= '~' and not '%' ? character.ToString() : Uri.EscapeDataString(character.ToString());

    private static void Add(RpcMetadata metadata, string name, string value)
    {
        if (IsReserved(name) || OfTheGateway.Contains(name) || !IsKey(name))
        {
            return;
        }

        if (!name.EndsWith("-bin", StringComparison.OrdinalIgnoreCase))
        {
            metadata.Add(name, value);
            return;
        }

        // gRPC lets senders join values with commas, and leave out the padding.
        foreach (var part in value.Split(',', StringSplitOptions.TrimEntries))
        {
            var padded = part.PadRight((part.Length + 3) / 4 * 4, '=');
            metadata.Add(name, Base64.IsValid(padded)
                ? Convert.FromBase64String(padded)
                : throw new RpcFaultException(RpcStatusCode.InvalidArgument, $"The header {name} isn't base64."));
        }
    }
}
