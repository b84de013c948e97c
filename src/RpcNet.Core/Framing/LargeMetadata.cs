using System.Text;
using System.Text.Json;

namespace RpcNet.Framing;

/// <summary>Explains metadata that exceeds the receiver's limit: what takes the room, and what helps. It never shows values.</summary>
internal static class LargeMetadata
{
    private const string Start = "The metadata has ";

    // With these two bounds, a handler can pass the fault on to a caller that has the smallest limit.
    private const int MaxParts = 3;
    private const int MaxNameLength = 100;

    private const string FewerClaims = "Forward fewer claims: list only the claim types that the server needs, as in "
        + "ForwardUser(ClaimTypes.NameIdentifier, ClaimTypes.Name), or pass a user with fewer claims to WithUser.";

    /// <param name="receiver">"server" or "client".</param>
    public static RpcFaultException CreateFault(in FrameExtension extension, int bytes, int limit, string receiver)
    {
        var parts = FindParts(extension)
            .GroupBy(static p => (p.Name, p.Remedy), static (_, same) => same.Aggregate(static (a, b) => a.Add(b)))
            .OrderByDescending(static p => p.Bytes)
            .ToList();
        var sizes = $"{Start}{bytes} bytes, but the limit is {limit}.";
        var message = sizes;
        if (parts.Count > 0)
        {
            var rest = parts.Count > MaxParts ? $", and {parts.Count - MaxParts} more" : "";
            var remedy = parts.GroupBy(static p => p.Remedy).MaxBy(static g => g.Sum(static p => p.Bytes))!.Key;
            message += $" Its largest parts: {string.Join(", ", parts.Take(MaxParts))}{rest}. {remedy} {DescribeLimit(bytes, receiver)}";
        }

        return new(RpcStatusCode.ResourceExhausted, message)
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Local,

            // The parts of a request show what the servers tell each other. Those of a response were meant for the caller.
            PublicMessage = receiver == "client" ? message : $"{sizes} The server's log says what takes the room.",
        };
    }

    public static bool IsCauseOf(RpcFaultException fault) => fault.Message.StartsWith(Start, StringComparison.Ordinal);

    private static string DescribeLimit(int bytes, string receiver) => bytes <= RpcLimits.HighestMetadataBytes
        ? $"Or raise RpcNet:Server:MaxMetadataBytes in the {receiver}'s process, to at most {RpcLimits.HighestMetadataBytes}."
        : $"MaxMetadataBytes can't be raised above {RpcLimits.HighestMetadataBytes}.";

    /// <summary>Baggage isn't among the parts, because it only gets the room that is left.</summary>
    private static List<Part> FindParts(in FrameExtension extension)
    {
        List<Part> parts = [.. Measure(extension.Metadata, "entry"), .. Measure(extension.Trailers, "trailer")];
        if (extension.TraceState is { } state)
        {
            parts.Add(new("the trace state", Encoding.UTF8.GetByteCount(state), "Shorten Activity.TraceStateString."));
        }

        if (extension.User is { Length: > 0 } user)
        {
            AddClaims(user, parts);
        }

        return parts;
    }

    private static IEnumerable<Part> Measure(RpcMetadata? metadata, string kind)
    {
        foreach (var (key, value) in metadata ?? [])
        {
            var bytes = value.Text is { } text ? Encoding.UTF8.GetByteCount(text) : value.Bytes.Length;
            var remedy = key == "authorization" ? "Use a token with fewer claims." : "Send large values in the message instead.";
            yield return new Part($"{kind} {Quote(key)}", key.Length + bytes, remedy);
        }
    }

    /// <summary>Reads a user that this process has written, in the format of design/wire-protocol.md.</summary>
    private static void AddClaims(byte[] user, List<Part> parts)
    {
        var reader = new Utf8JsonReader(user);
        var type = "";
        var start = 0L;
        while (reader.Read())
        {
            var property = reader.TokenType == JsonTokenType.PropertyName ? reader.GetString() : null;
            if (property == "type")
            {
                start = reader.TokenStartIndex;
                reader.Read();
                type = reader.GetString() ?? "";
            }
            else if (property == "values")
            {
                var values = 0;
                reader.Read();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    values++;
                }

                parts.Add(new($"forwarded claim {Quote(type)}", reader.BytesConsumed - start, FewerClaims, values));
            }
        }
    }

    private static string Quote(string name) => name.Length > MaxNameLength ? $"'{name[..MaxNameLength]}...'" : $"'{name}'";

    private sealed record Part(string Name, long Bytes, string Remedy, int Values = 1)
    {
        public Part Add(Part other) => this with { Bytes = Bytes + other.Bytes, Values = Values + other.Values };

        public override string ToString() => Values == 1 ? $"{Name} ({Bytes} bytes)" : $"{Name} ({Values} values, {Bytes} bytes)";
    }
}
