using System.Net;
using System.Runtime.CompilerServices;
using RpcNet.Resolvers;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A list of servers that never changes.</summary>
internal sealed class StaticResolver(IReadOnlyList<ServerAddress> servers) : IRpcResolver
{
    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return [.. servers.Select(static s => new ResolvedEndpoint($"{s.Port}", new IPEndPoint(LoadAddresses.Call, s.Port)))];
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }
}
