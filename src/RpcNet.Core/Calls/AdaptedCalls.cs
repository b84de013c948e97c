using System.Security.Claims;

namespace RpcNet;

/// <summary>Creates the methods and options of calls that don't come from a C# contract, such as those of gRPC code.</summary>
internal static class AdaptedCalls
{
    /// <summary>Creates a method whose marshallers have their own format, whatever serializer the channel has.</summary>
    public static RpcMethod CreateMethod<TRequest, TResponse>(
        IRpcSerializer format, string service, string name, RpcMethodKind kind, bool idempotent,
        RpcMarshaller<TRequest> request, RpcMarshaller<TResponse> response) => kind switch
        {
            RpcMethodKind.Unary => new RpcUnaryMethod<TRequest, TResponse>(service, name, request, response, idempotent) { Serializer = format },
            RpcMethodKind.ServerStreaming =>
                new RpcStreamingMethod<TRequest, RpcEmpty, TResponse>(service, name, kind, request, RpcMarshaller.Empty, response, idempotent) { Serializer = format },
            _ => new RpcStreamingMethod<RpcEmpty, TRequest, TResponse>(service, name, kind, RpcMarshaller.Empty, request, response, idempotent) { Serializer = format },
        };

    public static bool HasFormat(this RpcMethod method, IRpcSerializer format) => method.Serializer == format;

    /// <summary>The options of a call that this process makes with its own rights.</summary>
    public static RpcCallOptions Own(RpcMetadata metadata, TimeSpan? timeout, bool waitForReady, ICallerScope? scope) =>
        new() { Metadata = metadata, Timeout = timeout, WaitForReady = waitForReady, Scope = scope };

    /// <summary>The options of a client that was injected in a scope.</summary>
    public static RpcCallOptions InScope(ICallerScope scope) => new() { Scope = scope };

    /// <summary>The options of a call for a caller outside, who doesn't get this process's rights.</summary>
    public static RpcCallOptions Forwarded(RpcMetadata metadata, TimeSpan? timeout, ICallerScope? scope) =>
        new() { IsForwarded = true, Metadata = metadata, Timeout = timeout, Scope = scope };

    /// <inheritdoc cref="RpcCallOptions.User"/>
    public static RpcCallOptions WithUser(this RpcCallOptions options, byte[]? user) => options with { User = user };

    /// <inheritdoc cref="RpcCallOptions.NamedUser"/>
    public static ClaimsPrincipal? NamedUserOf(RpcCallOptions? options) => options?.NamedUser;

    /// <inheritdoc cref="RpcCallOptions.Scope"/>
    public static ICallerScope? ScopeOf(RpcCallOptions? options) => (ICallerScope?)options?.Scope;

    /// <summary>Reports headers as soon as they arrive, also ahead of the response. The callbacks must not block or throw.</summary>
    public static RpcCallOptions Observe(RpcCallOptions options, Action<RpcMetadata> onHeaders, Action<RpcMetadata> onTrailers) =>
        options with { OnResponseMetadata = onHeaders, OnEarlyMetadata = onHeaders, OnTrailers = onTrailers };
}
