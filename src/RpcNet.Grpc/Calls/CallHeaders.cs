using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace RpcNet.Grpc.Calls;

/// <summary>The metadata that stands for HTTP headers of gRPC. Gateways drop these names, so an outside caller can't set it.</summary>
internal static class CallHeaders
{
    /// <summary>The "grpc-encoding" of the request, under the name that grpc-dotnet's clients give it in their metadata.</summary>
    public const string Encoding = "grpc-internal-encoding-request";

    /// <summary>The host that an outside caller has named.</summary>
    public const string Host = "grpc-internal-host";

    public static HostString HostOf(RpcCallContext call) => new((call.IsForwarded ? call.RequestMetadataOrNull?[Host] : null) ?? "");

    /// <summary>Whether the RequireHost of an endpoint, if it has one, admits a host. One without a port has a default port.</summary>
    public static bool IsAllowed(HostString host, IEnumerable<object> metadata) =>
        metadata.OfType<IHostMetadata>().LastOrDefault() is not { Hosts.Count: > 0 } required
        || required.Hosts.Select(static h => new HostString(h)).Any(allowed =>
            (allowed.Host is "" or "*" || HostString.MatchesAny(host.Host, [allowed.Host]))
            && (allowed.Port is null || allowed.Port == host.Port || (host.HasValue && (host.Port, allowed.Port) is (null, 80 or 443))));
}
