using System.Collections.Frozen;

namespace RpcNet;

/// <summary>
/// Decides which metadata crosses between an agent and the callers of a door. An agent is a stranger's machine, and any header can
/// carry the authority of a site or its user. So only keys that are known to be harmless cross, and those that the application names.
/// </summary>
/// <param name="named">The keys of ForwardMetadata.</param>
internal sealed class AgentBorder(IEnumerable<string> named)
{
    private static readonly string[] OfRequests =
    [
        "accept", "accept-language", "grpc-internal-encoding-request", "grpc-internal-host", "user-agent", "x-forwarded-for",
        OutsideHeaders.PreviousAttempts,
    ];

    private static readonly string[] OfResponses =
    [
        "content-disposition", "content-language", "etag", "last-modified", "retry-after",
        OutsideHeaders.RetryPushback, OutsideHeaders.RichStatus, SharedAnswers.PrivateTrailer,
    ];

    private readonly FrozenSet<string> _toAgent = named.Concat(OfRequests).ToFrozenSet(StringComparer.OrdinalIgnoreCase);
    private readonly FrozenSet<string> _fromAgent = named.Concat(OfResponses).ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the options of a door's call, without the metadata that must not cross in either direction.</summary>
    public RpcCallOptions Limit(RpcCallOptions options) => options with
    {
        Metadata = options.Metadata.Only(_toAgent.Contains),
        OnResponseMetadata = Limit(options.OnResponseMetadata),
        OnEarlyMetadata = Limit(options.OnEarlyMetadata),
        OnTrailers = Limit(options.OnTrailers),
    };

    /// <summary>The caller can read all trailers of an agent's fault. If it lets the fault escape, the fault goes on without them.</summary>
    public void Mark(RpcFaultException fault)
    {
        if (fault.Trailers.Count > 0)
        {
            fault.Trailers.WithheldKeys = [.. fault.Trailers.Select(static e => e.Key).Where(key => !_fromAgent.Contains(key))];
        }
    }

    private Action<RpcMetadata>? Limit(Action<RpcMetadata>? deliver) =>
        deliver is null ? null : metadata => deliver(metadata.Only(_fromAgent.Contains));
}
