using System.Net;
using RpcNet.Balancing;
using RpcNet.Cluster.Links;
using RpcNet.Resolvers;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>Finds a hub that takes an agent. It tries the addresses in random order, which spreads agents over the hubs.</summary>
/// <param name="hubs">The configured addresses. A name stands for all of its addresses.</param>
/// <param name="transport">The engine.</param>
/// <param name="createOptions">Gets the address, and the name that it was found by.</param>
/// <param name="time">The clock.</param>
internal sealed class HubDialer(
    IReadOnlyList<EndPoint> hubs, ITransport transport, Func<EndPoint, string?, TransportConnectOptions> createOptions, TimeProvider time)
{
    /// <summary>How long an address is tried alone. It leaves time for TCP after QUIC's head start.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(500);

    private readonly BackgroundTasks _losers = new();

    /// <summary>The way to the last hub, from the configured address to the resolved one. It's tried last.</summary>
    private EndPoint[] _last = [];

    public EndPoint LastHub => _last[^1];

    /// <exception cref="IOException">All addresses have failed. The message has their reasons.</exception>
    public async Task<HubConnection> ConnectAsync(Action<BinaryWriter> request, RandomSource random, CancellationToken stop)
    {
        var winner = await RaceAsync(hubs, (hub, token) => TryAsync([hub], token), random, stop).ConfigureAwait(false);
        _last = winner.Way;
        return winner.Connection;

        async Task<Found> TryAsync(EndPoint[] way, CancellationToken token)
        {
            try
            {
                if (way is [DnsEndPoint name])
                {
                    var addresses = await transport.ResolveAsync(name, token).ConfigureAwait(false);
                    var all = addresses.Select(address => new IPEndPoint(address, name.Port));
                    return await RaceAsync(all, (hub, inner) => TryAsync([name, hub], inner), random, token).ConfigureAwait(false);
                }

                var options = createOptions(way[^1], (way[0] as DnsEndPoint)?.Host);
                return new Found(await HubConnection.OpenAsync(transport, options, request, time, token).ConfigureAwait(false), way);
            }
            catch (Exception e)
            {
                throw new IOException($"{HostPort.Format(way[^1])}: {AgentProtocol.Describe(e)}.", e);
            }
        }
    }

    public Task WhenDoneAsync() => _losers.WhenDoneAsync();

    private static async Task DiscardAsync(Task<Found> loser) =>
        await (await loser.ConfigureAwait(false)).Connection.DisposeAsync().ConfigureAwait(false);

    private async Task<Found> RaceAsync(
        IEnumerable<EndPoint> candidates, Func<EndPoint, CancellationToken, Task<Found>> start, RandomSource random, CancellationToken stop)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var waiting = new Queue<EndPoint>(candidates.OrderBy(c => _last.Contains(c)).ThenBy(_ => random.Next()));
        var running = new Dictionary<Task<Found>, EndPoint>();
        var failures = new Dictionary<EndPoint, string>();
        Task<Found>? winner = null;
        while (winner is null && (waiting.Count > 0 || running.Values.Any(hub => !failures.ContainsKey(hub))))
        {
            if (waiting.Count > 0)
            {
                var next = waiting.Dequeue();
                running[start(next, decided.Token)] = next;
            }

            Task any = Task.WhenAny(running.Keys);
            await any.WaitAsync(waiting.Count > 0 ? s_headStart : Timeout.InfiniteTimeSpan, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            winner = running.Keys.FirstOrDefault(static t => t.IsCompletedSuccessfully);
            foreach (var (failed, hub) in running.Where(static r => r.Key.IsFaulted).ToList())
            {
                failures[hub] = failed.Exception!.InnerException!.Message;
                running.Remove(failed);
                running[RetryAsync(hub, decided.Token)] = hub;
            }

            if (stop.IsCancellationRequested)
            {
                break;
            }
        }

        await decided.CancelAsync().ConfigureAwait(false);
        running.Keys.Where(t => t != winner).ToList().ForEach(loser => _losers.Add(Link.IgnoreFailureAsync(DiscardAsync(loser))));
        return winner?.Result ?? throw new IOException(string.Join(' ', failures.Values.Order(StringComparer.Ordinal).Take(5)));

        // A silent address must not keep the agent from one that has refused once.
        async Task<Found> RetryAsync(EndPoint hub, CancellationToken token)
        {
            await Task.Delay(BackOff.Jittered(2 * s_headStart, random), time, token).ConfigureAwait(false);
            return await start(hub, token).ConfigureAwait(false);
        }
    }

    private sealed record Found(HubConnection Connection, EndPoint[] Way);
}
