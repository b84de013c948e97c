using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Configuration;

/// <summary>
/// The keys that only version 0.1 had, in the order in which they apply. A key that says whom to trust, whom to call or what to refuse keeps its
/// effect, even without a successor. See docs/operate/upgrade.md.
/// </summary>
internal static class FormerSettings
{
    public const string WorkerFilter = "Cluster:Workers:Filter";

    public static ImmutableArray<FormerSetting> All { get; } =
        [.. ListClients(), .. ListServers(), .. ListCertificates(), .. ListTransport(), .. ListCluster(), .. ListIgnored()];

    /// <param name="key">A key below RpcNet.</param>
    /// <returns>Null if it isn't a former key.</returns>
    public static FormerSetting? Find(string key)
    {
        var parts = key.Split(':');
        return All.FirstOrDefault(setting => setting.Matches(parts));
    }

    public static bool HasSection(string[] section) => All.Any(setting => setting.StartsWith(section));

    private static IEnumerable<FormerSetting> ListClients() =>
    [
        Map<string>("Director", null, static (o, v) => o.DefaultDirector = v),
        MapClient<string>("Address", null, static (o, v) => o.Parts.Address = v),
        MapClient<string>("Director", null, static (o, v) => o.Parts.Director = v),
        MapClient<string>("Cluster:Tags", null, static (o, v) => o.Parts.Tags = v),
        MapClient<TimeSpan>("Cluster:DefaultTimeout", null, static (o, v) => o.Parts.Timeout = v),
        MapClient<int>("Cluster:MaxAttempts", "Retries:MaxAttempts", static (o, v) => o.Retries.MaxAttempts = v),
        MapClient<double>("Cluster:RetryBudget", "Retries:Budget", static (o, v) => o.Retries.Budget = v),
        MapClient<TimeSpan>("Cluster:HedgingDelay", "Retries:HedgingDelay", static (o, v) => o.Retries.HedgingDelay = v),
        MapClient<double>("Cluster:HedgingPercentile", "Retries:HedgingPercentile", static (o, v) => o.Retries.HedgingPercentile = v),
    ];

    private static IEnumerable<FormerSetting> ListServers() =>
    [
        Map<int>("Server:Limits:MessageBytes", "Server:MaxMessageBytes", static (o, v) => o.Server.MaxMessageBytes = v),
        Map<int>("Server:Limits:MetadataBytes", "Server:MaxMetadataBytes", static (o, v) => o.Server.MaxMetadataBytes = v),
        Map<int>("Server:Limits:CallsPerConnection", null, static (o, v) => o.Server.MaxCallsPerConnection = v),
        Map<RpcCompressionAlgorithm>("Compression:Algorithm", "Compression", static (o, v) => o.Compression = v),
        MapNamed<string>("Servers:*:Listen:Address", "Servers:*:Address", static (o, names, v) => GetServer(o, names).Address = v),
        MapServer<int>("MaxConcurrentCalls", static (o, v) => o.MaxConcurrentCalls = v),
        MapServer<bool>("EnableDetailedErrors", static (o, v) => o.EnableDetailedErrors = v),
        MapServer<TimeSpan>("DrainTimeout", static (o, v) => o.DrainTimeout = v),
        MapServer<int>("Limits:MessageBytes", static (o, v) => o.MaxMessageBytes = v),
        MapServer<int>("Limits:MetadataBytes", static (o, v) => o.MaxMetadataBytes = v),
        MapServer<int>("Limits:CallsPerConnection", static (o, v) => o.MaxCallsPerConnection = v),
    ];

    private static IEnumerable<FormerSetting> ListCertificates() =>
    [
        .. MapSources("Certificates", static (o, _) => o.Certificates),
        .. MapSources("Certificates:Names:*", static (o, names) => GetOrAdd(o.Certificates.Names, names[0])),
        .. MapIdentity("Certificates:Client", static (o, _) => o.Certificates.ClientIdentity),
        .. MapIdentity("Certificates:Cluster", static (o, _) => o.Certificates.Cluster.Identity),
        .. MapIdentity("Servers:*:Certificates", static (o, names) => GetServer(o, names).OwnCertificates),
        .. MapIdentity("Servers:*:Certificates:Names:*", static (o, names) => GetOrAdd(GetServer(o, names).OwnCertificates.Names, names[1])),
        .. MapIdentity("Clients:*:Certificate", static (o, names) => GetOrAdd(o.Clients, names[0]).OwnCertificate),
        MapNamed<string>("Servers:*:Certificates:TrustedCaPath", null, static (o, names, v) => GetServer(o, names).OwnCertificates.TrustedCaPath = v),
        MapClient<string>("Certificate:TrustedCaPath", null, static (o, v) => o.OwnCertificate.TrustedCaPath = v),
    ];

    private static IEnumerable<FormerSetting> ListTransport() =>
    [
        Map<Ngtcp2CongestionControl>("Transport:Ngtcp2:CongestionControl", "Transport:CongestionControl", static (o, v) => o.Transport.CongestionControl = v),
        Map<int>("Transport:Ngtcp2:IoThreads", "Transport:IoThreads", static (o, v) => o.Transport.IoThreads = v),
        Map<Ngtcp2RetryPolicy>("Transport:Ngtcp2:Retry", null, static (o, v) => o.Transport.Retry = v),
        Map<bool>("Transport:Ngtcp2:SessionTickets", null, static (o, v) => o.Transport.SessionTickets = v),
    ];

    private static IEnumerable<FormerSetting> ListCluster() =>
    [
        Map<int>("Cluster:MaxMembers", null, static (o, v) => o.Cluster.MemberLimit = v),
        Map<int>("Cluster:MaxTagBytes", null, static (o, v) => o.Cluster.TagBytesLimit = v),
        Map<int>("Cluster:MaxMessageBytes", null, static (o, v) => o.Cluster.MessageBytesLimit = v),
        Map<QuorumRule>("Cluster:Partition:Quorum", "Cluster:Quorum", static (o, v) => o.Cluster.Quorum = v),
        Map<int>("Cluster:Partition:StaticQuorum", "Cluster:StaticQuorum", static (o, v) => o.Cluster.StaticQuorum = v),
        Map<bool>("Cluster:Partition:Enabled", null, static (o, v) => o.Cluster.Quorum = v ? o.Cluster.Quorum : QuorumRule.None),
        Map<string>(WorkerFilter, null, static (o, v) => o.Cluster.WorkerFilter = v),
        MapBalancing<LoadBalancingStrategy>("Strategy", "Strategy", static (o, v) => o.Strategy = v),
        MapBalancing<int>("MaxCallsPerWorker", "MaxCallsPerServer", static (o, v) => o.MaxCallsPerServer = v),
        MapBalancing<TimeSpan>("SlowStart", "SlowStart", static (o, v) => o.SlowStart = v),
        MapBalancing<int>("Outliers:ConsecutiveFailures", "FailuresBeforeEjection", static (o, v) => o.FailuresBeforeEjection = v),
        MapBalancing<TimeSpan>("Outliers:BaseEjectionTime", "EjectionTime", static (o, v) => o.SetEjectionTime(v)),
        Map<bool>("Cluster:Workers:Outliers:Enabled", null, static (o, v) => o.Cluster.Balancing.FailuresBeforeEjection = v ? o.Cluster.Balancing.FailuresBeforeEjection : 0),
        Map<double>("Cluster:Load:Capacity", null, static (o, v) => o.Cluster.SetCapacity(v)),
    ];

    private static IEnumerable<FormerSetting> ListIgnored() =>
    [
        .. Ignore("Listen", "Backlog"),
        .. Ignore("Transport", "KeepAliveInterval HandshakeTimeout ConnectionReceiveWindow StatelessResetKeyPath"),
        .. Ignore("Transport:Ngtcp2", "BusyPoll AcceptEarlyData KeyUpdateBytes"),
        .. Ignore("Certificates", "ReloadInterval"),
        .. Ignore("Server:Limits", "InlinePayloadBytes LaneQueueBytes Lanes"),
        .. Ignore("Servers:*:Server:Limits", "InlinePayloadBytes LaneQueueBytes Lanes"),
        .. Ignore("Servers:*:Listen", "Backlog"),
        .. Ignore("Compression", "ThresholdBytes Level"),
        .. Ignore("Clients:*", "MaxReconnectDelay EarlyData"),
        .. Ignore("Clients:*:Cluster", "RetryReserve RetryBurst MaxParallelCalls"),
        .. Ignore("Cluster", "ProbeInterval ProbeTimeout IndirectProbes GossipInterval GossipFanout SuspicionMultiplier RetransmitMultiplier MaxLocalHealth"),
        .. Ignore("Cluster", "PushPullInterval ReconnectInterval SeedRetryInterval MaxDeadMembers LeaveTimeout PauseThreshold EventBufferSize"),
        .. Ignore("Cluster:Phi", "Enabled Threshold WindowSize MinStandardDeviation AcceptablePause HeartbeatInterval Monitors"),
        .. Ignore("Cluster:Partition", "MinUnreachableShare SettleTime IsolationTimeout StableViewTime"),
        .. Ignore("Cluster:Quarantine", "Enabled Quorum Window MinHeartbeatShare Probation MaxProbation"),
        .. Ignore("Cluster:Connections", "MaxConnections IdleClose ConnectTimeout SendTimeout RedialDelay MaxRedialDelay SendQueueLength ReceiveQueueLength"),
        .. Ignore("Cluster:Workers", "LocalZone ZoneSpillFactor BoundedLoad LatencyDecay MaxWorkers PanicShare WatchLoad MaxLoadWatches"),
        .. Ignore("Cluster:Workers:Outliers", "Interval MinCalls ExcessFailureShare SlowFactor MaxEjectionTime MaxEjectedShare MaxSlowShare"),
        .. Ignore("Cluster:Pool", "MaxChannels Connections WarmChannels IdleTimeout DrainTimeout"),
        .. Ignore("Cluster:Load", "Interval Heartbeat MaxWatchers"),
    ];

    private static IEnumerable<FormerSetting> Ignore(string section, string keys) =>
        keys.Split(' ').Select(key => new FormerSetting($"{section}:{key}", Successor: null, typeof(string), Apply: null));

    /// <summary>Maps a section that describes a certificate where today a name refers to one.</summary>
    private static IEnumerable<FormerSetting> MapIdentity(string section, Func<RpcNetOptions, string[], RpcNetIdentityOptions> find) =>
    [
        MapNamed<string>($"{section}:Path", null, (o, names, v) => find(o, names).Path = v),
        MapNamed<string>($"{section}:KeyPath", null, (o, names, v) => find(o, names).KeyPath = v),
        MapNamed<string>($"{section}:Password", null, (o, names, v) => find(o, names).Password = v),
        .. MapSources(section, find),
    ];

    /// <summary>Maps the PKCS #12 file and the store of a certificate.</summary>
    private static IEnumerable<FormerSetting> MapSources(string section, Func<RpcNetOptions, string[], RpcNetIdentityOptions> find) =>
    [
        MapNamed<string>($"{section}:PfxPath", $"{section}:Path", (o, names, v) => find(o, names).Path = v),
        MapNamed<string>($"{section}:Store:Subject", $"{section}:Subject", (o, names, v) => find(o, names).Subject = v),
        MapNamed<string>($"{section}:Store:Thumbprint", $"{section}:Thumbprint", (o, names, v) => find(o, names).Thumbprint = v),
        MapNamed<string>($"{section}:Store:Name", null, (o, names, v) => find(o, names).StoreName = v),
        MapNamed<StoreLocation>($"{section}:Store:Location", null, (o, names, v) => find(o, names).StoreLocation = v),
    ];

    private static FormerSetting MapBalancing<T>(string key, string successor, Action<RpcBalancingOptions, T> apply) =>
        Map<T>($"Cluster:Workers:{key}", $"Cluster:Balancing:{successor}", (o, v) => apply(o.Cluster.Balancing, v));

    private static FormerSetting MapServer<T>(string key, Action<RpcNetServerOptions, T> apply) =>
        MapNamed<T>($"Servers:*:Server:{key}", null, (o, names, v) => apply(GetServer(o, names).UseOwnServer(), v));

    private static FormerSetting MapClient<T>(string key, string? successor, Action<RpcClientOptions, T> apply) =>
        MapNamed<T>($"Clients:*:{key}", successor is null ? null : $"Clients:*:{successor}", (o, names, v) => apply(GetOrAdd(o.Clients, names[0]), v));

    private static FormerSetting Map<T>(string key, string? successor, Action<RpcNetOptions, T> apply) => MapNamed<T>(key, successor, (o, _, v) => apply(o, v));

    private static FormerSetting MapNamed<T>(string key, string? successor, Action<RpcNetOptions, string[], T> apply) =>
        new(key, successor, typeof(T), (o, names, value) => apply(o, names, (T)value));

    private static RpcNetNamedServerOptions GetServer(RpcNetOptions options, string[] names)
    {
        var server = GetOrAdd(options.Servers, names[0]);
        server.UseOwnServer();
        return server;
    }

    private static T GetOrAdd<T>(IDictionary<string, T> map, string name)
        where T : new() => map.TryGetValue(name, out var value) ? value : map[name] = new T();
}
