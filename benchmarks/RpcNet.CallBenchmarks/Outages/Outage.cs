namespace RpcNet.CallBenchmarks.Outages;

/// <summary>What happens to a host.</summary>
internal enum Disturbance
{
    /// <summary>The caller's link is down.</summary>
    CutCaller,

    /// <summary>A worker's link is down.</summary>
    CutWorker,

    /// <summary>A worker gets SIGKILL. Its host keeps running.</summary>
    Kill,

    /// <summary>A worker gets SIGTERM.</summary>
    Terminate,

    /// <summary>A worker gets SIGSTOP.</summary>
    Freeze,

    /// <summary>A <see cref="VirtualService"/> changes to its second replica. The first keeps running.</summary>
    ReplaceReplica,

    /// <summary>The caller's route changes, and its old path drops packets.</summary>
    ChangeRoute,

    /// <summary>The caller gets SIGSTOP between two calls, and SIGCONT later.</summary>
    FreezeCaller,

    /// <summary>A server with many clients restarts with little processor time.</summary>
    Restart,

    /// <summary>The first DNS query of a new channel is lost.</summary>
    LoseQuery,

    /// <summary>The caller keeps many streams open.</summary>
    Subscribe,

    /// <summary>The caller opens many streams at once.</summary>
    OpenStreams,

    /// <summary>The caller opens streams steadily, and makes large writes meanwhile.</summary>
    GrowStreams,

    /// <summary>The caller opens streams at a server that has little memory left.</summary>
    CrowdServer,
}

/// <summary>One event that happens while a caller sends calls.</summary>
/// <param name="Name">The name on the command line and in results.</param>
/// <param name="Title">What happens, for readers.</param>
/// <param name="Disturbance">What happens.</param>
/// <param name="Seconds">How long the link is down or the caller is frozen; 0 if the disturbance doesn't end.</param>
internal sealed record Outage(string Name, string Title, Disturbance Disturbance, int Seconds = 0)
{
    /// <summary>The name of the events in <see cref="All"/> on the command line.</summary>
    public const string Group = "outages";

    /// <summary>The name of the events in <see cref="Networks"/> on the command line.</summary>
    public const string NetworksGroup = "networks";

    /// <summary>The name of the events in <see cref="ManyStreams"/> on the command line.</summary>
    public const string ManyStreamsGroup = "many-streams";

    // Calls to a worker that never answers take their whole deadline after the load, so the load is shorter.
    private const int SecondsAfterLoss = 10;

    public static readonly IReadOnlyList<Outage> All =
    [
        new("link-4", "One server; the caller's link is down for 4 s", Disturbance.CutCaller, 4) { Servers = 1 },
        new("link-15", "Three workers; the caller's link is down for 15 s", Disturbance.CutCaller, 15),
        new("worker-link", "One worker's link is down for 4 s", Disturbance.CutWorker, 4),
        new("worker-kill", "A worker gets SIGKILL", Disturbance.Kill),
        new("worker-term", "A worker gets SIGTERM", Disturbance.Terminate),
        new("worker-lost", "A worker is cut off for good", Disturbance.CutWorker) { SecondsAfter = SecondsAfterLoss },
        new("worker-frozen", "A worker is frozen for good", Disturbance.Freeze) { SecondsAfter = SecondsAfterLoss },
    ];

    /// <summary>The events of ordinary networks, in which the caller and a server are both alive.</summary>
    public static readonly IReadOnlyList<Outage> Networks =
    [
        new("service", "A replica leaves a Kubernetes Service, and keeps running", Disturbance.ReplaceReplica)
        {
            Servers = 2,
        },
        new("vpn", "The caller's route changes, and its old path drops packets", Disturbance.ChangeRoute)
        {
            Servers = 1,
        },
        new("client-frozen", "The caller is frozen for 50 s, and then writes at once", Disturbance.FreezeCaller, 50)
        {
            Servers = 1,
        },
        new("restart-storm", "500 clients reconnect to a server with a tenth of a processor", Disturbance.Restart)
        {
            Servers = 1,
        },
        new("dns-loss", "The first DNS query of a first call is lost", Disturbance.LoseQuery)
        {
            Servers = 1,
        },
        new("subscriptions", "1,100 open streams, then 10 more and 10 writes of 100 KB", Disturbance.Subscribe)
        {
            Servers = 1,
        },
    ];

    /// <summary>The events in which one channel needs several connections.</summary>
    public static readonly IReadOnlyList<Outage> ManyStreams =
    [
        new("open-streams", "A channel opens 10,000 subscriptions", Disturbance.OpenStreams) { Servers = 1 },
        new("growing-streams", "60 writes of 100 KB have 1 s each, while subscriptions pass 1,024", Disturbance.GrowStreams)
        {
            Servers = 1,
        },
        new("small-server", "2,000 subscriptions at a server of 256 MiB with 90 MiB of its own data", Disturbance.CrowdServer)
        {
            Servers = 1,
        },
    ];

    /// <summary>One server is called by its address. Several are a cluster's workers or a Service's replicas.</summary>
    public int Servers { get; init; } = 3;

    /// <summary>How long the load goes on after the event. After an outage of 15 s, TCP can be silent for 13 s more.</summary>
    public int SecondsAfter { get; init; } = 15;

    public LinkFault Fault { get; init; }

    /// <summary>Whether the caller runs a <see cref="CallerScript"/> instead of the load.</summary>
    public bool IsScripted => Disturbance
        is Disturbance.FreezeCaller or Disturbance.Restart or Disturbance.LoseQuery or Disturbance.Subscribe
        or Disturbance.OpenStreams or Disturbance.GrowStreams or Disturbance.CrowdServer;

    /// <summary>The events in which a link returns, with each of the other faults. They run only by name.</summary>
    private static IEnumerable<Outage> Variants =>
        from outage in All
        from fault in Enum.GetValues<LinkFault>()
        where outage.Seconds > 0 && fault != outage.Fault
        let suffix = fault.ToString().ToLowerInvariant()
        select outage with { Name = $"{outage.Name}-{suffix}", Title = $"{outage.Title} ({suffix})", Fault = fault };

    public static bool IsName(string name) => Select([name]).Count > 0;

    public static IReadOnlyList<Outage> Select(IReadOnlyList<string> names) =>
    [
        .. All.Where(outage => names.Contains(Group) || names.Contains(outage.Name)),
        .. Variants.Where(outage => names.Contains(outage.Name)),
        .. Networks.Where(outage => names.Contains(NetworksGroup) || names.Contains(outage.Name)),
        .. ManyStreams.Where(outage => names.Contains(ManyStreamsGroup) || names.Contains(outage.Name)),
    ];
}
