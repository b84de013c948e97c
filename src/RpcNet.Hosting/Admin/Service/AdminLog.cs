using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Admin;

/// <summary>What the admin service logs; event ids 2200 … 2219.</summary>
internal static partial class AdminLog
{
    public const string Category = "RpcNet.Admin";

    [LoggerMessage(2200, LogLevel.Warning, "{Text}. Requested by {By}")]
    public static partial void Applied(ILogger logger, string text, string by);

    [LoggerMessage(2201, LogLevel.Error, "Stopped to observe the cluster for the admin service. The next watcher starts it again")]
    public static partial void ObserverFailed(ILogger logger, Exception exception);

    [LoggerMessage(2202, LogLevel.Error, "This member no longer reports missing agents. Its calls aren't affected")]
    public static partial void RosterFailed(ILogger logger, Exception exception);
}
