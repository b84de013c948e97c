using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster;

/// <summary>Log messages of the registry and of directors: event ids 4012 … 4059.</summary>
internal static partial class RoutingLog
{
    [LoggerMessage(4012, LogLevel.Information, "A client couldn't reach worker {Label} ({Reason}). It stays in use: {Reporters} of {Quorum} required clients have reported it")]
    public static partial void Reported(ILogger logger, string label, int reporters, int quorum, string reason);

    [LoggerMessage(4013, LogLevel.Warning, "{Count} leases of worker {Label} were never disposed and counted as calls in flight until now. Dispose every WorkerLease, for example with 'using', or call HandOver()")]
    public static partial void LeasesLost(ILogger logger, int count, string label);

    [LoggerMessage(4020, LogLevel.Debug, "The load of worker {Label} at {Address} is temporarily unknown: {Reason}")]
    public static partial void LoadWatchFailed(ILogger logger, string label, IPEndPoint address, string reason);

    [LoggerMessage(4021, LogLevel.Information, "Worker {Label} at {Address} doesn't report its load; only local calls are counted")]
    public static partial void LoadNotReported(ILogger logger, string label, IPEndPoint address);

    [LoggerMessage(4050, LogLevel.Information, "Following the director at {Director}, which reports {Count} workers")]
    public static partial void DirectorFollowed(ILogger logger, string director, int count);

    [LoggerMessage(4051, LogLevel.Warning, "The director at {Director} isn't responding; {Count} known workers remain in use: {Reason}")]
    public static partial void DirectorLost(ILogger logger, string director, int count, string reason);

    [LoggerMessage(4052, LogLevel.Warning, "The director reported an invalid worker: id '{Id}', address '{Address}'")]
    public static partial void DirectorViewMalformed(ILogger logger, string id, string address);

    [LoggerMessage(4054, LogLevel.Information, "The director reports {Named} workers but not {Unconfirmed} others that this client knows; those stay in use as suspects while they respond")]
    public static partial void WorkersUnconfirmed(ILogger logger, int unconfirmed, int named);

    [LoggerMessage(4055, LogLevel.Warning, "Refused a client at {RemoteEndPoint} that wants to follow the workers: {Reason} (DirectorServerOptions.MaxClients) ({Suppressed} similar messages suppressed)")]
    public static partial void ClientRefused(ILogger logger, IPEndPoint? remoteEndPoint, string reason, long suppressed);

    [LoggerMessage(4053, LogLevel.Debug, "Reporting the failure of worker {Id} to the director failed: {Reason}")]
    public static partial void ReportFailed(ILogger logger, string id, string reason);

    [LoggerMessage(4056, LogLevel.Warning, "This client ignores a director: {Reason}")]
    public static partial void DirectorIgnored(ILogger logger, string reason);
}
