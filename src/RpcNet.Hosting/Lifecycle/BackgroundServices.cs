using System.Reflection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Tells the watchdog when the host begins to wait for a background service.</summary>
internal static class BackgroundServices
{
    /// <summary>The host has no public event for this.</summary>
    private static readonly FieldInfo? Stopping =
        typeof(BackgroundService).GetField("_stoppingCts", BindingFlags.Instance | BindingFlags.NonPublic);

    /// <summary>Without the field, the watchdog acts later, as it does for other hosted services.</summary>
    public static void WarnIfUnsupported(ILogger logger)
    {
        if (Stopping?.FieldType != typeof(CancellationTokenSource))
        {
            HostingLog.ServicesNotWatched(logger, typeof(BackgroundService).Assembly.GetName().Version);
        }
    }

    public static void Watch(BackgroundService service, StopWatchdog watchdog)
    {
        try
        {
            var stopping = Stopping?.GetValue(service) as CancellationTokenSource;
            stopping?.Token.Register(() => watchdog.WatchService(service.GetType(), service.ExecuteTask ?? Task.CompletedTask));
        }
        catch (ObjectDisposedException)
        {
            // The service has ended.
        }
    }
}
