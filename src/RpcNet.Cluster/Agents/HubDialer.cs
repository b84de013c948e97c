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

    /// <summary>A slow hub gets more time after each failure, as in gRPC's backoff: by default up to 20 s.</summary>
    private const int MaxLateFactor = 4;

    private readonly BackgroundTasks _losers = new();
    private int _lateFactor = 1;

    /// <summary>The way to the last hub, from the configured address to the resolved one. It's tried last.</summary>
    private EndPoint[] _last = [];

    public EndPoint LastHub => _last[^1];

    /// <summary>How often <see cref="ConnectAsync"/> has found no hub.</summary>
    public int Failures { get; private set; }

    /// <exception cref="IOException">All addresses have failed. The message has their reasons.</exception>
    public async Task<HubConnection> ConnectAsync(Action<BinaryWriter> request, RandomSource random, CancellationToken stop)
    {
        try
        {
            var winner = await RaceAsync(hubs, (hub, token) => TryAsync([hub], token), random, stop).ConfigureAwait(false);
            _last = winner.Way;
            _lateFactor = 1;
            return winner.Connection;
        }
        catch (IOException)
        {
            Failures++;
            _lateFactor = Math.Min(_lateFactor + 1, MaxLateFactor);
            throw;
        }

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
                options.AvoidsTranslation = true;
                var connection = await HubConnection.OpenAsync(transport, options, request, time, token, _lateFactor).ConfigureAwait(false);
                return new Found(connection, way);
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
        var race = new AddressRace<Found>(start, loser => _losers.Add(Link.IgnoreFailureAsync(DiscardAsync(loser))), time)
        {
            HeadStart = s_headStart,
            NextRetryDelay = () => BackOff.Jittered(2 * s_headStart, random),
        };
        var ordered = candidates.OrderBy(c => _last.Contains(c)).ThenBy(_ => random.Next());
        return await race.RunAsync(ordered, stop).ConfigureAwait(false) ?? throw new IOException(
            string.Join(' ', race.Failures.Values.Select(static e => e.Message).Order(StringComparer.Ordinal).Take(5)));
    }

    private sealed record Found(HubConnection Connection, EndPoint[] Way);
}
