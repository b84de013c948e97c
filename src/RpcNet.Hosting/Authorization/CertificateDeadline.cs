namespace RpcNet.Hosting.Authorization;

/// <summary>Waits for the expiry of a connection's certificate.</summary>
internal static class CertificateDeadline
{
    /// <summary>The part of its time after which a client is asked to reconnect. Issuers renew after half or two thirds of a certificate's life.</summary>
    private const double NoticeAfter = 0.9;

    /// <summary>A client that hasn't renewed is asked at ever shorter intervals, down to this one.</summary>
    private static readonly TimeSpan s_minNotice = TimeSpan.FromSeconds(5);

    /// <summary>Timers don't follow the clock when it's set, or when the machine was suspended.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(10);

    /// <param name="serving">Completes when the connection has ended.</param>
    /// <param name="expiry">When the certificate expires.</param>
    /// <param name="askToReconnect">Lets a client with a renewed certificate move to a new connection in time.</param>
    /// <param name="time">The clock.</param>
    /// <returns>True when the certificate has expired; false if the connection ended before.</returns>
    public static async Task<bool> WaitAsync(Task serving, DateTimeOffset expiry, Action askToReconnect, TimeProvider time)
    {
        var now = time.GetUtcNow();
        if (expiry - now >= s_minNotice && await WaitUntilAsync(serving, now + (NoticeAfter * (expiry - now)), time).ConfigureAwait(false))
        {
            askToReconnect();
        }

        return await WaitUntilAsync(serving, expiry, time).ConfigureAwait(false);
    }

    private static async Task<bool> WaitUntilAsync(Task serving, DateTimeOffset end, TimeProvider time)
    {
        while (!serving.IsCompleted && end - time.GetUtcNow() is { Ticks: >= 0 } left)
        {
            // Timers round down to milliseconds.
            var wait = left < s_maxWait ? left + TimeSpan.FromMilliseconds(1) : s_maxWait;
            await serving.WaitAsync(wait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !serving.IsCompleted;
    }
}
