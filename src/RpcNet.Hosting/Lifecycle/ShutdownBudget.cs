using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Divides the host's ShutdownTimeout between the drain and the application's services, which stop after it.</summary>
internal sealed class ShutdownBudget : IConfigureOptions<HostOptions>, IPostConfigureOptions<HostOptions>
{
    private static readonly TimeSpan DefaultShutdown = new HostOptions().ShutdownTimeout;
    private static readonly TimeSpan DefaultDrain = new RpcNetServerOptions().DrainTimeout;
    private static readonly TimeSpan LongestReserve = TimeSpan.FromSeconds(5);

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

    /// <summary>Returns how long the drain may take. Extends a ShutdownTimeout that the application hasn't set.</summary>
    public TimeSpan Fit(TimeSpan drain, HostOptions options, ILogger logger)
    {
        if (_isUnset && options.ShutdownTimeout == DefaultShutdown && drain > DefaultDrain)
        {
            options.ShutdownTimeout += drain - DefaultDrain;
        }

        var shutdown = options.ShutdownTimeout;
        var available = shutdown - (shutdown / 5 < LongestReserve ? shutdown / 5 : LongestReserve);
        if (shutdown == Timeout.InfiniteTimeSpan || drain <= available)
        {
            return drain;
        }

        if (drain != DefaultDrain)
        {
            HostingLog.DrainShortened(logger, available, drain, shutdown);
        }

        return available;
    }
}
