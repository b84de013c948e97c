using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster.Leases;

internal static partial class LeaseLog
{
    public const string Category = "RpcNet.Cluster.Singletons";

    [LoggerMessage(3110, LogLevel.Information, "This member runs the singleton {Name}, with the fencing number {FencingNumber}")]
    public static partial void Started(ILogger logger, string name, long fencingNumber);

    [LoggerMessage(3111, LogLevel.Information, "This member has stopped the singleton {Name}, because it's {Reason}")]
    public static partial void Stopped(ILogger logger, string name, string reason);

    [LoggerMessage(3112, LogLevel.Warning, "This member stops the singleton {Name}, because it couldn't renew the lease: {Reason}")]
    public static partial void Lost(ILogger logger, string name, string reason);

    [LoggerMessage(3113, LogLevel.Warning, "The lease of the singleton {Name} can't be read or written: {Reason}")]
    public static partial void StoreFailed(ILogger logger, string name, string reason);

    [LoggerMessage(3114, LogLevel.Information, "The lease of the singleton {Name} can be read and written again")]
    public static partial void StoreRecovered(ILogger logger, string name);

    [LoggerMessage(3115, LogLevel.Error, "The singleton {Name} failed")]
    public static partial void JobFailed(ILogger logger, string name, Exception exception);

    [LoggerMessage(3116, LogLevel.Warning, "The singleton {Name} still runs {Time} after its token was cancelled. This member keeps the lease until the job ends")]
    public static partial void SlowToStop(ILogger logger, string name, TimeSpan time);

    [LoggerMessage(3117, LogLevel.Error, "The singleton {Name} ignores its token and runs without the lease, so another member may run it too")]
    public static partial void RunsWithoutLease(ILogger logger, string name);

    [LoggerMessage(3118, LogLevel.Warning, "This member's tags leave no room for singleton={Name}, so clients with that target don't find it")]
    public static partial void NoRoomForTag(ILogger logger, string name);

    [LoggerMessage(3119, LogLevel.Information, "The singleton {Name} starts later: {Reason}")]
    public static partial void Postponed(ILogger logger, string name, string reason);

    [LoggerMessage(3120, LogLevel.Error, "The singleton {Name} shares its lease: {Reason}")]
    public static partial void Clash(ILogger logger, string name, string reason);

    [LoggerMessage(3121, LogLevel.Information, "The lease of the singleton {Name} is in doubt until it's renewed: this machine was suspended, or its clock was set")]
    public static partial void InDoubt(ILogger logger, string name);
}
