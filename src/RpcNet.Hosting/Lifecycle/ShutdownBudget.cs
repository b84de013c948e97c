using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Divides the host's ShutdownTimeout between the drain and the application's services, which stop after it.</summary>
internal sealed class ShutdownBudget : IConfigureOptions<HostOptions>, IPostConfigureOptions<HostOptions>
{
    private static readonly TimeSpan DefaultShutdown = new HostOptions().ShutdownTimeout;

    /// <summary>What the application's services get after a DrainTimeout, unless the application has set ShutdownTimeout.</summary>
    private static readonly TimeSpan TimeForServices = TimeSpan.FromSeconds(20);

    /// <summary>What a drain always leaves for the rest of the stop, or a fifth of a short ShutdownTimeout.</summary>
    private static readonly TimeSpan LongestReserve = TimeSpan.FromSeconds(5);

    /// <summary>Stands for a ShutdownTimeout that is infinite, or too long for a timer.</summary>
    private static readonly TimeSpan LongestDrain = TimeSpan.FromDays(1);

    /// <summary>Stands in for the default while the options are configured, since an application may choose the same value.</summary>
    private static readonly TimeSpan Unset = DefaultShutdown + TimeSpan.FromTicks(1);

    private bool _isUnset;

    public void Configure(HostOptions options) => options.ShutdownTimeout = Unset;

    public void PostConfigure(string? name, HostOptions options)
    {
        if (options.ShutdownTimeout == Unset)
        {
            (_isUnset, options.ShutdownTimeout) = (true, DefaultShutdown);
        }
    }

    /// <summary>Returns how long a drain may take at most. Extends a ShutdownTimeout that the application hasn't set.</summary>
    /// <param name="stated">The longest DrainTimeout of the servers; null if none has one.</param>
    public TimeSpan Fit(TimeSpan? stated, HostOptions options, ILogger logger)
    {
        var needed = stated.GetValueOrDefault() + TimeForServices;
        if (_isUnset && options.ShutdownTimeout == DefaultShutdown && needed > DefaultShutdown)
        {
            options.ShutdownTimeout = needed;
        }

        var shutdown = options.ShutdownTimeout;
        if (shutdown == Timeout.InfiniteTimeSpan)
        {
            return LongestDrain;
        }

        var available = shutdown - (shutdown / 5 < LongestReserve ? shutdown / 5 : LongestReserve);
        if (stated > available)
        {
            HostingLog.DrainShortened(logger, available, stated.Value, shutdown);
        }

        return available < LongestDrain ? available : LongestDrain;
    }
}
