using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>Retires a connection that has had no calls for a while. The next call connects again.</summary>
internal static class IdleWatch
{
    /// <summary>Half of what SocketsHttpHandler allows, because our connections send a keep-alive every second.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    /// <summary>Calls only set a flag, so that they needn't read the clock.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>Completes when the connection takes no more calls, for whatever reason.</summary>
    public static async Task RunAsync(ClientConnection connection, TimeProvider time)
    {
        var idle = TimeSpan.Zero;
        while (connection.IsUsable)
        {
            // A connection to a silent server stays, because calls may be waiting for it.
            if (idle >= IdleTime && connection.IsReady)
            {
                connection.StandDown(Faults.Idle);
                return;
            }

            await Task.Delay(CheckInterval, time, connection.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            idle = connection.TakeActivity() ? TimeSpan.Zero : idle + CheckInterval;
        }
    }
}
