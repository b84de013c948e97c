using System.Net;
using System.Runtime.CompilerServices;
using RpcNet.Transports;

namespace RpcNet.Resolvers;

/// <summary>Lists a URL as one server. Unlike at a fixed address, calls wait for a replacement when that server stops.</summary>
internal sealed class WebSocketResolver(WebSocketEndPoint route, TimeProvider time) : IRpcResolver
{
    /// <summary>Only a proxy may be able to resolve the URL's host.</summary>
    public static IPEndPoint NoAddress { get; } = new(IPAddress.Any, 0);

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return [new ResolvedEndpoint(route.ToString(), NoAddress) { Route = route }];
        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken).ConfigureAwait(false);
    }
}
