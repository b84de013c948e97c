using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting;

/// <summary>What the host logs; event ids 2000 … 2999.</summary>
internal static partial class HostingLog
{
    public const string Category = "RpcNet.Hosting";

    /// <summary>A call's error repeats it, because a build in a terminal doesn't show the log.</summary>
    public const string InspectedAdvice = "A tool only inspects this host, so RpcNet opens no port and joins no cluster. "
        + "If startup code needs other members, skip it or turn on the AppContext switch RpcNet.StartInTools";

    [LoggerMessage(2000, LogLevel.Information, "RpcNet uses the transport engine {Engine}")]
    public static partial void EngineSelected(ILogger logger, string engine);

    [LoggerMessage(2001, LogLevel.Information, "RpcNet listens on {EndPoint} for {Protocols}")]
    public static partial void Listening(ILogger logger, IPEndPoint endPoint, string protocols);

    [LoggerMessage(2002, LogLevel.Critical, "RpcNet's listener on {EndPoint} failed, so the host stops: {Reason}")]
    public static partial void ListenerFailed(ILogger logger, IPEndPoint endPoint, string reason, Exception exception);

    [LoggerMessage(2003, LogLevel.Information, "All calls in flight ended before the stop")]
    public static partial void Drained(ILogger logger);

    [LoggerMessage(2004, LogLevel.Warning,
        "{Calls} calls were still running after {DrainTimeout} and were cancelled. To wait longer, raise RpcNet:Server:DrainTimeout")]
    public static partial void DrainTimedOut(ILogger logger, int calls, TimeSpan drainTimeout);

    [LoggerMessage(2005, LogLevel.Debug, "RpcNet's listener on {EndPoint} is closed")]
    public static partial void ListenerClosed(ILogger logger, IPEndPoint endPoint);

    [LoggerMessage(2006, LogLevel.Critical, "The cluster node of this process failed, so the host stops: {Reason}")]
    public static partial void MemberFailed(ILogger logger, string reason, Exception exception);

    [LoggerMessage(2007, LogLevel.Information, "This process only calls services, so it does not listen at {Key} = '{Address}'. To serve as well, call AddRpcNet()")]
    public static partial void ListenAddressUnused(ILogger logger, string key, string address);

    [LoggerMessage(
        2008,
        LogLevel.Information,
        "RpcNet uses TCP, because this machine has no QUIC library. With QUIC, a lost packet delays only the calls whose data it had, not all calls of a "
        + "connection. To use QUIC, install one of these: {Libraries}. To keep TCP, set RpcNet:Transport:Engine to Tcp")]
    public static partial void TcpInsteadOfQuic(ILogger logger, string libraries);

    [LoggerMessage(
        2076,
        LogLevel.Warning,
        "These settings have no effect on this machine, because its engine, {Engine}, doesn't have them: {Settings}")]
    public static partial void EngineLacksSettings(ILogger logger, string engine, string settings);

    [LoggerMessage(2009, LogLevel.Warning, "This process has no services, so nobody can call it. Add them to AddRpcNet() with AddService")]
    public static partial void NoServices(ILogger logger);

    [LoggerMessage(2010, LogLevel.Information, "Created development certificates in {Directory}. They are valid only on this machine")]
    public static partial void DevelopmentCertificatesMade(ILogger logger, string directory);

    [LoggerMessage(2011, LogLevel.Information, "The certificates have changed. New connections use '{Subject}', valid until {NotAfter:u}")]
    public static partial void CertificatesReloaded(ILogger logger, string? subject, DateTime? notAfter);

    [LoggerMessage(2012, LogLevel.Error, "The changed certificates can't be used, so the old ones stay in use: {Problem}")]
    public static partial void CertificatesNotReloaded(ILogger logger, string problem);

    [LoggerMessage(2013, LogLevel.Warning, "The certificate '{Subject}' expires on {NotAfter:u}")]
    public static partial void CertificateExpiresSoon(ILogger logger, string subject, DateTime notAfter);

    [LoggerMessage(2015, LogLevel.Warning, "Development certificates can't be written to {Directory} ({Reason}), so they are in {Fallback}. Only processes that use the same folder trust this one. Set {Key} to a folder that all of them can use")]
    public static partial void DevelopmentDirectoryUnusable(ILogger logger, string directory, string reason, string fallback, string key);

    [LoggerMessage(2020, LogLevel.Warning, "Every process that reaches the port can join the cluster, because {Key} is true")]
    public static partial void AnonymousCluster(ILogger logger, string key);

    [LoggerMessage(2021, LogLevel.Warning, "Refused {Identity} at {RemoteEndPoint} as a member of the cluster: {Reason}")]
    public static partial void MemberRefused(ILogger logger, string identity, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(2030, LogLevel.Information, "Admitted {Identity} at {RemoteEndPoint} as a member of the cluster: {Rule}")]
    public static partial void MemberAdmitted(ILogger logger, string identity, IPEndPoint remoteEndPoint, string rule);

    [LoggerMessage(2032, LogLevel.Information, "Closed the gossip connection with {RemoteEndPoint}, so that the member presents its current certificate: {Reason}")]
    public static partial void MemberConnectionOutdated(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(2022, LogLevel.Information, "Joined the cluster {Cluster}")]
    public static partial void Joined(ILogger logger, string cluster);

    [LoggerMessage(2037, LogLevel.Information, "The configuration changed the canary: {Percent} % of the calls go to '{Tags}'")]
    public static partial void CanaryReloaded(ILogger logger, double percent, string tags);

    [LoggerMessage(2023, LogLevel.Information, "The configuration changed the tag '{Tag}' to '{Value}'")]
    public static partial void TagReloaded(ILogger logger, string tag, string? value);

    [LoggerMessage(2024, LogLevel.Error, "The changed configuration isn't used: {Reason}")]
    public static partial void ReloadRefused(ILogger logger, string reason);

    [LoggerMessage(2025, LogLevel.Information, "These limits have changed; sizes apply to new connections: {Keys}")]
    public static partial void LimitsReloaded(ILogger logger, string keys);

    [LoggerMessage(2051, LogLevel.Information, "The configuration changed which agents this member accepts: {Keys}")]
    public static partial void AgentsReloaded(ILogger logger, string keys);

    [LoggerMessage(2026, LogLevel.Error, "These settings have changed but need a restart of the process: {Keys}")]
    public static partial void RestartNeeded(ILogger logger, string keys);

    [LoggerMessage(2038, LogLevel.Information, "These settings are empty or null, so they count as not set: {Keys}")]
    public static partial void SettingsUnset(ILogger logger, string keys);

    [LoggerMessage(2034, LogLevel.Warning, "Check this setting: {Reason}")]
    public static partial void SettingAmbiguous(ILogger logger, string reason);

    [LoggerMessage(2035, LogLevel.Warning, "The certificate '{Subject}' lacks the client authentication usage, so it can't identify this process in its calls. Use one that has the usage, or set {Key} to the name of one")]
    public static partial void ClientUsageMissing(ILogger logger, string subject, string key);

    [LoggerMessage(
        2045,
        LogLevel.Warning,
        "{Service} didn't stop within the host's ShutdownTimeout. Pass its stopping token to everything that it awaits")]
    public static partial void ServiceNotStopped(ILogger logger, string service);

    [LoggerMessage(
        2050,
        LogLevel.Warning,
        "RpcNet can't tell when a BackgroundService of Microsoft.Extensions.Hosting {Version} is asked to stop. "
            + "Subscriptions without a cancellation token can delay the shutdown by 10 s. Update RpcNet")]
    public static partial void ServicesNotWatched(ILogger logger, Version? version);

    [LoggerMessage(
        2060,
        LogLevel.Warning,
        "A call to {Method} is anonymous, because ForwardUser can't tell whose call it is: the client wasn't injected in "
            + "the scope of a running request, call, hub or circuit. Inject it there, or name the user with WithUser. This is logged once for each client")]
    public static partial void UserNotForwarded(ILogger logger, string method);

    [LoggerMessage(2068, LogLevel.Information, InspectedAdvice)]
    public static partial void InspectedByTool(ILogger logger);

    [LoggerMessage(2069, LogLevel.Warning, "RpcNet can't start, but a tool only inspects this host, so the host goes on: {Reason}")]
    public static partial void NotStartedForTool(ILogger logger, string reason);

    [LoggerMessage(2028, LogLevel.Warning, "Calls get {Available} to finish at a stop instead of {DrainTimeout} (RpcNet:Server:DrainTimeout), because HostOptions.ShutdownTimeout is {ShutdownTimeout}. Raise it, or leave it unset")]
    public static partial void DrainShortened(ILogger logger, TimeSpan available, TimeSpan drainTimeout, TimeSpan shutdownTimeout);

    [LoggerMessage(2027, LogLevel.Warning, "Other members can't reach this process: it listens on {EndPoint}, which only this machine can reach, but tells them {Advertised}. Change {Key}")]
    public static partial void AdvertisedElsewhere(ILogger logger, IPEndPoint endPoint, IPEndPoint advertised, string key);
}
