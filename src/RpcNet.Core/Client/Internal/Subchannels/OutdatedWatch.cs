using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Client.Internal;

/// <summary>Retires a connection when its transport says that a new connection would be better. Running calls go on.</summary>
internal static class OutdatedWatch
{
    public static bool IsOutdated(ClientConnection connection) => WhenOutdated(connection.Transport) is { IsCompleted: true };

    /// <summary>Completes when the connection is outdated or has ended, or at once if its transport can't tell.</summary>
    public static async Task RunAsync(ClientConnection connection)
    {
        if (WhenOutdated(connection.Transport) is not { } outdated)
        {
            return;
        }

        await outdated.WaitAsync(connection.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (outdated.IsCompleted && connection.IsUsable)
        {
            connection.StandDown();
        }
    }

    private static Task? WhenOutdated(ITransportConnection transport) =>
        Carrier.Of(transport)?.Outdated ?? (transport as IStreamLossReporter)?.StreamsLost;
}
