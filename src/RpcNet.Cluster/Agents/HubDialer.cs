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
        var running = new List<Task<Found>>();
        var failures = new SortedSet<string>(StringComparer.Ordinal);
        while (waiting.Count + running.Count > 0)
        {
            running.AddRange(waiting.Count > 0 ? [start(waiting.Dequeue(), decided.Token)] : []);
            Task any = Task.WhenAny(running);
            await any.WaitAsync(waiting.Count > 0 ? s_headStart : Timeout.InfiniteTimeSpan, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.Find(static t => t.IsCompletedSuccessfully) is { } winner)
            {
                await decided.CancelAsync().ConfigureAwait(false);
                running.FindAll(t => t != winner).ForEach(loser => _losers.Add(Link.IgnoreFailureAsync(DiscardAsync(loser))));
                return winner.Result;
            }

            foreach (var failed in running.FindAll(static t => t.IsFaulted))
            {
                failures.Add(failed.Exception!.InnerException!.Message);
                running.Remove(failed);
            }
        }

        throw new IOException(failures.Count > 0 ? string.Join(' ', failures.Take(5)) : "the name has no address");
    }

    private sealed record Found(HubConnection Connection, EndPoint[] Way);
}
