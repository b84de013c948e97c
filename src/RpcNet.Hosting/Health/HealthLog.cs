using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Health;

internal static partial class HealthLog
{
    [LoggerMessage(2070, LogLevel.Warning, "The health check '{Check}' fails, so clients prefer other servers")]
    public static partial void CheckFails(ILogger logger, string check);

    [LoggerMessage(2071, LogLevel.Information, "The health check '{Check}' no longer keeps calls away")]
    public static partial void CheckRecovered(ILogger logger, string check);

    [LoggerMessage(
        2072,
        LogLevel.Warning,
        "The health check '{Check}' gave no result within {Timeout}, so its last result stands. "
            + "To count that as a failure, register the check with a shorter timeout")]
    public static partial void CheckTimedOut(ILogger logger, string check, TimeSpan timeout);

    [LoggerMessage(2073, LogLevel.Error, "The health check '{Check}' can't run, which counts as its failure")]
    public static partial void CheckNotRun(ILogger logger, string check, Exception exception);

    [LoggerMessage(
        2074,
        LogLevel.Warning,
        "Other members can't learn that this member is unhealthy, because its tags leave no room. Remove or shorten a tag")]
    public static partial void TagsFull(ILogger logger);

    [LoggerMessage(2075, LogLevel.Error, "RpcNet can't follow the application's health checks")]
    public static partial void ChecksNotFollowed(ILogger logger, Exception exception);
}
