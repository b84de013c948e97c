namespace RpcNet.LoadTest.Outages;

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
}

/// <summary>One event that happens while a caller sends calls.</summary>
/// <param name="Name">The name on the command line and in results.</param>
/// <param name="Title">What happens, for readers.</param>
/// <param name="Disturbance">What happens.</param>
/// <param name="Seconds">How long the link is down; 0 if the disturbance doesn't end.</param>
internal sealed record Outage(string Name, string Title, Disturbance Disturbance, int Seconds = 0)
{
    /// <summary>The name of all events on the command line.</summary>
    public const string Group = "outages";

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

    /// <summary>One server is called by its address, and several are the workers of a cluster.</summary>
    public int Servers { get; init; } = 3;

    /// <summary>How long the load goes on after the event. After an outage of 15 s, TCP can be silent for 13 s more.</summary>
    public int SecondsAfter { get; init; } = 15;

    public LinkFault Fault { get; init; }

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
    ];
}
