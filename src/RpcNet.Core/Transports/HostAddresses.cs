using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports;

/// <summary>Looks up and tries the addresses of the endpoint that a client connects to.</summary>
internal static class HostAddresses
{
    private const int FailuresShown = 5;

    /// <summary>The Connection Attempt Delay of RFC 8305 section 5.</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>As long as TCP waits before it repeats an unanswered SYN (RFC 6298).</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    public static async ValueTask<(string Host, IPAddress[] Addresses, int Port)> ResolveAsync(
        EndPoint endPoint, CancellationToken cancellationToken)
    {
        switch (endPoint)
        {
            case IPEndPoint ip:
                return (ip.Address.ToString(), [ip.Address], ip.Port);
            case DnsEndPoint dns:
                try
                {
                    return (dns.Host, await Dns.GetHostAddressesAsync(dns.Host, dns.AddressFamily, cancellationToken).ConfigureAwait(false), dns.Port);
                }
                catch (SocketException e)
                {
                    throw new TransportException(
                        TransportError.HostNotFound, $"The host '{dns.Host}' can't be resolved: {e.Message}", innerException: e);
                }

            default:
                throw new ArgumentException(
                    $"Endpoints of type {endPoint.GetType()} aren't supported.", nameof(endPoint));
        }
    }

    /// <summary>Races the addresses, and returns the first connection.</summary>
    /// <param name="host">The name, for errors.</param>
    /// <param name="addresses">The addresses, the preferred one first.</param>
    /// <param name="port">The port.</param>
    /// <param name="connect">Connects to one address. It must end in a limited time, and when its token is cancelled.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Cancels connecting.</param>
    /// <exception cref="TransportException">All addresses have failed.</exception>
    public static async ValueTask<ITransportConnection> ConnectAsync(
        string host,
        IPAddress[] addresses,
        int port,
        Func<IPEndPoint, CancellationToken, ValueTask<ITransportConnection>> connect,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        if (addresses is [])
        {
            throw new TransportException(TransportError.HostNotFound, $"The host '{host}' has no address.");
        }

        if (addresses is [var only])
        {
            return await connect(new IPEndPoint(only, port), cancellationToken).ConfigureAwait(false);
        }

        var race = new AddressRace<ITransportConnection>(
            async (target, token) => await connect((IPEndPoint)target, token).ConfigureAwait(false),
            static loser => _ = DiscardAsync(loser),
            time)
        {
            HeadStart = AttemptDelay,
            NextRetryDelay = static () => RetryDelay,
        };
        var targets = AlternateFamilies(addresses).Select(address => new IPEndPoint(address, port));
        if (await race.RunAsync(targets, cancellationToken).ConfigureAwait(false) is { } connection)
        {
            return connection;
        }

        cancellationToken.ThrowIfCancellationRequested();
        throw Summarize(race.Failures);
    }

    /// <summary>Closes the connection of an attempt that has lost a race, if it gets one at all.</summary>
    public static async Task DiscardAsync(Task<ITransportConnection> loser)
    {
        await Task.WhenAny(loser).ConfigureAwait(false);
        if (loser.IsCompletedSuccessfully)
        {
            await (await loser.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            _ = loser.Exception; // The winner has connected, or its error is reported.
        }
    }

    /// <summary>A network without IPv6 then costs one delay, however many addresses there are (RFC 8305 section 4).</summary>
    private static IEnumerable<IPAddress> AlternateFamilies(IPAddress[] addresses) => addresses
        .Distinct()
        .GroupBy(static address => address.AddressFamily)
        .SelectMany(static family => family.Index())
        .OrderBy(static entry => entry.Index)
        .Select(static entry => entry.Item);

    /// <summary>A server's answer says more than a refusal, and a refusal says more than silence.</summary>
    private static Exception Summarize(IReadOnlyDictionary<EndPoint, Exception> failures)
    {
        var ranked = failures
            .OrderBy(static failure => failure.Value is TransportException { Error: TransportError.HandshakeTimeout })
            .ThenBy(static failure => failure.Value is TransportException { Error: TransportError.ConnectionRefused })
            .DistinctBy(static failure => failure.Value.Message)
            .Take(FailuresShown)
            .ToList();
        var first = ranked[0].Value;
        if (ranked.Count > 1 && first is TransportException { Error: TransportError.ConnectionRefused } refusal)
        {
            var reasons = ranked.Select(static failure => $"{failure.Value.Message.TrimEnd('.')} (at {failure.Key})");
            return new TransportException(refusal.Error, $"{string.Join("; ", reasons)}.", refusal.ApplicationErrorCode, refusal)
            {
                IsBeforeProtocolChoice = refusal.IsBeforeProtocolChoice,
                HttpStatus = refusal.HttpStatus,
            };
        }

        return first;
    }
}
