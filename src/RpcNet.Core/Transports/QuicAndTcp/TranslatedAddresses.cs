using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.QuicAndTcp;

/// <summary>
/// Finds the private addresses that aren't their server's own, such as that of a Kubernetes Service. Whatever translates them
/// may send a connection's next UDP packet to another server, so they're called by TCP
/// (design/decisions/0065-translated-addresses-get-tcp.md). Thread-safe.
/// </summary>
/// <param name="tcp">The TCP engine.</param>
/// <param name="headStart">How long a working QUIC connection waits for a TCP port that may be blocked.</param>
/// <param name="memory">How long it isn't asked again whether an address should get TCP instead of QUIC.</param>
/// <param name="logger">Where to log.</param>
/// <param name="time">The clock.</param>
internal sealed class TranslatedAddresses(ITransport tcp, TimeSpan headStart, TimeSpan memory, ILogger logger, TimeProvider time)
{
    private const int MaxServers = 4096;

    /// <summary>The ranges that the internet doesn't route, and the one in which Google's clusters have their Services.</summary>
    private static readonly IPNetwork[] s_private =
    [
        .. "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 198.18.0.0/15 240.0.0.0/4 fc00::/7 34.118.224.0/20"
            .Split(' ').Select(static range => IPNetwork.Parse(range)),
    ];

    private readonly ConcurrentDictionary<EndPoint, bool> _translated = [];
    private readonly RecentFailures _keepQuic = new(time, memory);

    /// <summary>How long TCP may take where it's the better choice. QUIC still fits into the rest of the timeout.</summary>
    public static TimeSpan TimeForTcp(TransportConnectOptions options) => 0.6 * options.AnswerTimeout;

    public static bool IsPrivate(IPAddress address)
    {
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return Array.Exists(s_private, range => range.Contains(plain));
    }

    /// <summary>Whether the last TCP connection to the address was translated.</summary>
    public bool IsKnown(TransportConnectOptions options) => options.AvoidsTranslation && _translated.ContainsKey(options.EndPoint);

    /// <summary>The next connection to the address begins with QUIC again.</summary>
    public void Forget(EndPoint server) => _translated.TryRemove(server, out _);

    /// <summary>Returns and remembers whether a new TCP connection is translated.</summary>
    public bool Examine(ITransportConnection connection, TransportConnectOptions options)
    {
        if (!options.AvoidsTranslation)
        {
            return false;
        }

        if (connection is not TcpConnection { RouteOfPeer: { } route } || !MayBeTranslated(connection, route.ServerAddress))
        {
            Forget(options.EndPoint);
            return false;
        }

        if (_translated.Count >= MaxServers)
        {
            _translated.Clear();
        }

        if (_translated.TryAdd(options.EndPoint, true))
        {
            QuicAndTcpLog.Translated(logger, options.EndPoint);
        }

        return true;
    }

    /// <summary>Returns a TCP connection that should replace a new connection, or null.</summary>
    /// <param name="current">The new connection, which has no calls yet.</param>
    /// <param name="serverAddress">See <see cref="TcpRoute.HashOf"/>; null if the server hasn't said it, so that TCP must tell.</param>
    /// <param name="options">The options of that connection.</param>
    /// <param name="cancellationToken">Ends the search. The result is then null.</param>
    public async Task<ITransportConnection?> FindSaferAsync(
        ITransportConnection current, ushort? serverAddress, TransportConnectOptions options, CancellationToken cancellationToken)
    {
        var isAtRisk = options.AvoidsTranslation && current.Path.Protocol == TransportPath.Quic.Protocol
            && MayBeTranslated(current, serverAddress);
        if (!isAtRisk || _keepQuic.Find(options.EndPoint) is not null)
        {
            return null;
        }

        var safer = await TryTcpAsync(options, cancellationToken).ConfigureAwait(false);
        if (safer is not null && Examine(safer, options))
        {
            return safer;
        }

        if (safer is null && cancellationToken.IsCancellationRequested)
        {
            return null;
        }

        var isRepeated = _keepQuic.Add(options.EndPoint, TransportError.ConnectionRefused);
        if (safer is not null)
        {
            _ = HostAddresses.DiscardAsync(Task.FromResult(safer));
        }
        else if (serverAddress is not null && !isRepeated)
        {
            QuicAndTcpLog.TranslatedWithoutTcp(logger, options.EndPoint);
        }

        return null;
    }

    private static bool MayBeTranslated(ITransportConnection connection, ushort? serverAddress) =>
        IsPrivate(connection.RemoteEndPoint.Address) && serverAddress != TcpRoute.HashOf(connection.RemoteEndPoint.Address);

    private async Task<ITransportConnection?> TryTcpAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var isAnswered = false;
        var limit = TimeForTcp(options);
        var own = options.WithLimits(options.AnswerTimeout, options.HandshakeTimeout, () => Volatile.Write(ref isAnswered, true));
        var connecting = tcp.ConnectAsync(own, giveUp.Token).AsTask();
        await WaitAsync(limit < headStart ? limit : headStart).ConfigureAwait(false);
        if (Volatile.Read(ref isAnswered) && limit > headStart)
        {
            await WaitAsync(limit - headStart).ConfigureAwait(false);
        }

        if (connecting.IsCompletedSuccessfully)
        {
            return await connecting.ConfigureAwait(false);
        }

        await giveUp.CancelAsync().ConfigureAwait(false);
        _ = HostAddresses.DiscardAsync(connecting);
        return null;

        async Task WaitAsync(TimeSpan duration) =>
            await ((Task)connecting).WaitAsync(duration, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
