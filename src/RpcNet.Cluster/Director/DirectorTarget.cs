using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Cluster.Director;
using RpcNet.Input;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.Cluster;

/// <summary>Creates targets for processes outside a cluster that call its workers.</summary>
internal static class DirectorTarget
{
    /// <summary>Creates a target with the workers that a director reports.</summary>
    /// <param name="directors">
    /// The directors, as "host:port" separated by commas. The channel follows all of them, so one that works is enough.
    /// </param>
    /// <param name="tags">A tag expression that the members must match, such as "model=small"; null or empty means the workers.</param>
    /// <param name="transport">The QUIC engine.</param>
    /// <param name="configure">Returns the options of the channel to a director.</param>
    /// <param name="loggerFactory">Where to log.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="credentials">Null if the client has no token.</param>
    /// <exception cref="FormatException">A director isn't of the form "host:port", or the tags are malformed.</exception>
    public static RpcTarget Create(
        string directors,
        string? tags,
        ITransport transport,
        Func<RpcTarget, RpcChannelOptions> configure,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        DirectorCredentials? credentials = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(directors);
        ArgumentNullException.ThrowIfNull(transport);
        ArgumentNullException.ThrowIfNull(configure);
        var addresses = ListText.Split(directors);
        if (addresses.Length == 0 || Array.Find(addresses, static a => !HostPort.TryParse(a, out _)) is { } malformed)
        {
            throw new FormatException($"'{RpcText.ToPrintable(directors)}' isn't a list of directors: it must be of the form \"host:port\" or \"host:port,host:port\".");
        }

        var expression = TagExpression.Parse(tags).ToString();
        return new RpcTarget(
            $"director:{string.Join(',', addresses)}{(expression.Length > 0 ? $"?{expression}" : "")}",
            new DirectorResolver(addresses, expression, transport, configure, loggerFactory, timeProvider) { Credentials = credentials });
    }
}
