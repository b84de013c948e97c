using System.Security.Claims;

namespace RpcNet;

/// <summary>Options for calls. Immutable.</summary>
public sealed record RpcCallOptions
{
    private readonly bool? _waitForReady;

    /// <summary>
    /// The time within which the call must complete. With null, the method's timeout applies, or else the channel's. With
    /// <see cref="System.Threading.Timeout.InfiniteTimeSpan"/> there is no deadline. A call that a handler makes can't take longer than the
    /// call that is being handled.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Metadata that is sent with the request.</summary>
    public RpcMetadata Metadata { get; init; } = RpcMetadata.Empty;

    /// <summary>Whether to wait for a connection until the deadline, instead of failing with Unavailable. Default false.</summary>
    public bool WaitForReady { get => _waitForReady ?? false; init => _waitForReady = value; }

    /// <summary>Calls with the same key go to the same server, if the balancing strategy supports it (consistent hashing).</summary>
    public string? AffinityKey { get; init; }

    /// <summary>
    /// Called once with the server's metadata, when the response, the first message of a stream, or a fault arrives. After retries, it gets
    /// the metadata of the last attempt.
    /// </summary>
    public Action<RpcMetadata>? OnResponseMetadata { get; init; }

    /// <summary>Called once with the server's trailers when the call ends. After retries, it gets the trailers of the last attempt.</summary>
    public Action<RpcMetadata>? OnTrailers { get; init; }

    /// <summary>Whether the call is made for a caller outside. The server then ignores this process's certificate.</summary>
    internal bool IsForwarded { get; init; }

    /// <summary>The keys in <see cref="Metadata"/> that a site's filters have set for an outside caller. They identify nobody.</summary>
    internal HashSet<string>? SiteKeys { get; init; }

    /// <summary>The user whose rights the call has instead of this process's, encoded; empty for an anonymous one.</summary>
    internal byte[]? User { get; init; }

    /// <summary>The user that the application has named. The channel encodes it as <see cref="User"/>, or fails the call.</summary>
    internal ClaimsPrincipal? NamedUser { get; init; }

    /// <summary>The caller's scope, as RpcNet.Core's ICallerScope; null for none.</summary>
    internal object? Scope { get; init; }

    /// <summary>Called when a server sends its metadata ahead of the response, for any attempt and on any thread. It must not block or throw.</summary>
    internal Action<RpcMetadata>? OnEarlyMetadata { get; init; }

    /// <summary>The part of a Stream result that an HTTP caller wants; null for other callers.</summary>
    internal StreamRange? Range { get; init; }

    /// <summary>Returns the sum of a client's options and further ones. Adding the same options twice changes nothing.</summary>
    internal static RpcCallOptions? Add(RpcCallOptions? current, RpcCallOptions? added)
    {
        if (current is null || added is null)
        {
            // The options may come from a client of another scope.
            return current ?? (added is { Scope: not null } ? added with { Scope = null } : added);
        }

        var sum = current with
        {
            Timeout = added.Timeout ?? current.Timeout,
            Metadata = RpcMetadata.Join(current.Metadata, added.Metadata),
            AffinityKey = added.AffinityKey ?? current.AffinityKey,
            OnResponseMetadata = Join(current.OnResponseMetadata, added.OnResponseMetadata),
            OnTrailers = Join(current.OnTrailers, added.OnTrailers),
            NamedUser = added.NamedUser ?? current.NamedUser,
            IsForwarded = added.IsForwarded || current.IsForwarded,
        };
        return added._waitForReady is { } waits ? sum with { WaitForReady = waits } : sum;
    }

    private static Action<RpcMetadata>? Join(Action<RpcMetadata>? first, Action<RpcMetadata>? second) => first + (second - first);
}

/// <summary>Implemented by every generated client, to create the same client with other call options.</summary>
/// <typeparam name="TService">The contract.</typeparam>
public interface IRpcClient<out TService>
    where TService : class
{
    /// <summary>The options of this client's calls; null for none.</summary>
    RpcCallOptions? CallOptions { get; }

    /// <summary>Returns a client whose calls also have <paramref name="options"/>.</summary>
    TService WithCallOptions(RpcCallOptions? options);
}
