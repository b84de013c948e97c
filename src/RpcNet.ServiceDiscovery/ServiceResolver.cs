using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.ServiceDiscovery;

/// <summary>
/// Follows the endpoints of a service. Looks them up again when service discovery reports a change, and as often as a host name.
/// A name that doesn't resolve keeps the addresses that it had, and doesn't affect the others.
/// </summary>
internal sealed class ServiceResolver(ServiceEndpointResolver services, string name, ITransport transport, TimeProvider time) : IRpcResolver
{
    private const string DefaultEndpoint = "rpc";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan IntervalWithFailedNames = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromSeconds(1);

    private volatile TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool LooksUpNames => true;

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var query = name.StartsWith('_') ? name : $"_{DefaultEndpoint}.{name}";
        HashSet<string>? known = null;
        Dictionary<string, IEnumerable<ResolvedEndpoint>> addresses = [];
        while (true)
        {
            var source = await services.GetEndpointsAsync(query, cancellationToken).ConfigureAwait(false);
            var lookups = source.Endpoints.Select(static e => ToHostPort(e.EndPoint)).Distinct().ToDictionary(static e => e, e => ToAddressesAsync(e, cancellationToken));
            await ((Task)Task.WhenAll(lookups.Values)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            addresses = lookups.ToDictionary(static l => l.Key, l => l.Value.IsCompletedSuccessfully ? l.Value.Result : addresses.GetValueOrDefault(l.Key, []));
            var found = addresses.Values.SelectMany(static a => a).DistinctBy(static a => a.Id).ToDictionary(static a => a.Id);
            var failed = lookups.Values.FirstOrDefault(static l => !l.IsCompletedSuccessfully);
            if (failed is not null && (failed.Exception?.InnerException is FormatException || !lookups.Values.Any(static l => l.IsCompletedSuccessfully)))
            {
                await failed.ConfigureAwait(false);
            }

            if (known is null || !known.SetEquals(found.Keys))
            {
                known = [.. found.Keys];
                yield return [.. found.Values];
            }

            await WaitForChangeAsync(source.ChangeToken, isIncomplete: failed is not null, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Refresh() => _requested.TrySetResult();

    private async Task<IEnumerable<ResolvedEndpoint>> ToAddressesAsync(string hostPort, CancellationToken cancellationToken)
    {
        if (!HostPort.TryParse(hostPort, out var server))
        {
            throw new FormatException(
                $"service discovery has no address with a port for '{name}': set Services:{name.Split('.')[^1]}:{EndpointName}:0 to \"host:port\"");
        }

        if (server is not DnsEndPoint dns)
        {
            var address = (IPEndPoint)server;
            return [new ResolvedEndpoint(address.ToString(), address)];
        }

        var addresses = await transport.ResolveAsync(dns, cancellationToken).ConfigureAwait(false);
        return addresses.Select(a => new IPEndPoint(a, dns.Port)).Select(a => new ResolvedEndpoint(a.ToString(), a) { HostName = dns.Host });
    }

    private string EndpointName => name.StartsWith('_') ? name[1..].Split('.')[0] : DefaultEndpoint;

    /// <summary>Converts an address from the configuration, which may be a URI, for example from .NET Aspire.</summary>
    private static string ToHostPort(EndPoint endPoint) =>
        endPoint is not (IPEndPoint or DnsEndPoint) && Uri.TryCreate(endPoint.ToString(), UriKind.Absolute, out var uri)
            ? $"{uri.Host}:{uri.Port}"
            : HostPort.Format(endPoint);

    private async Task WaitForChangeAsync(IChangeToken token, bool isIncomplete, CancellationToken cancellationToken)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = token.RegisterChangeCallback(static state => ((TaskCompletionSource)state!).TrySetResult(), changed);
        await changed.Task.WaitAsync(ShortestInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task due = Task.WhenAny(changed.Task, _requested.Task);
        await due.WaitAsync(isIncomplete ? IntervalWithFailedNames : Interval, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
