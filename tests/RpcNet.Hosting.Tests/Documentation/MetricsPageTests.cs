using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using RpcNet.Hosting.Tests.Telemetry;

namespace RpcNet.Hosting.Tests.Documentation;

/// <summary>
/// docs/reference/metrics.md is generated from the instruments. An instrument doesn't know its attributes, so they come
/// from <see cref="Instruments"/>, which <see cref="TelemetryTests"/> compares with real measurements.
/// </summary>
public sealed class MetricsPageTests
{
    private const string Head = """
        # Metrics

        Each entry gives a metric's name, kind, unit, description and attributes. [Telemetry](../operate/telemetry.md)
        explains how to export the metrics. This page is generated from the instruments.

        `server.address` is a call's target. A process names 300 pairs of method and target, 1,000 methods, and
        1,900 workers, peers or agents. Further names become `_OTHER`.
        """;

    private const string CallsNotes = """
        A call is *refused* if it fails without having run. A server counts a refusal, but records no duration. A client
        records every call, so leave out calls with `rpcnet.refused="true"` when you compute latencies. Durations don't
        include RpcNet's own services. A client's duration covers all attempts of a call. The buckets range from 5 ms to
        8 hours.

        `rpcnet.server.method.slots` is the method's concurrency limit. Methods that share a limit each report all of it.

        `network.transport` is `quic`, `tcp`, `websocket` or `relay`. `rpcnet.quic.failure` says why a connection
        doesn't use QUIC. A *lane* is a stream that carries small calls.
        """;

    private const string WaitsNotes = """
        `rpcnet.wait.side` is `client` or `server`. `rpcnet.wait.outcome` is `admitted`, `cancelled`,
        `deadline_exceeded`, `refused`, or `returned` if the server sent the call back to wait at its client. A call
        that doesn't wait records nothing. Waits for memory or for room on a connection aren't recorded. Only the
        process in which a call waits records the wait, and the call's duration there includes the wait.

        `rpcnet.server.method.waiting` includes calls that wait at a client. A call that waits for several servers
        counts at only one of them, so you can add up the servers' values.
        """;

    private const string ClusterNotes = """
        `rpcnet.node` names the member that reports, and `rpcnet.peer` the member that it monitors. `rpcnet.state` is
        `Alive` or `Suspect`. To find the cause of a problem:

        - If `failed_probes` and `local_health` rise on only one member, that member has the problem.
        - If several members report a rising `phi` for the same peer, that peer has the problem.
        - If `pauses` rises, look for long garbage collections or too little processor time.
        """;

    private const string SingletonsNotes = "Alert if the sum of `rpcnet.lease.held` for a singleton stays at 0.";

    private const string AgentsNotes = """
        `rpcnet.state` is `connected`, `missing` or `stopped`. Each member that accepts agents reports all agents of the
        cluster, so use `max` or `min` instead of `sum`. A metric names at most 500 agents, the most urgent first.
        These Prometheus queries find the agents that need action:

        ```promql
        max by (rpcnet_agent) (rpcnet_agent_missing) > 0
        min by (rpcnet_agent) (rpcnet_agent_certificate_time_to_expiry_seconds) < 14 * 86400
        ```
        """;

    private const string CertificatesNotes = """
        `rpcnet.certificate.use` is `own` for the process's certificates and their intermediates, and `trusted` for
        authorities.
        """;

    private static readonly (string Title, string Notes)[] Sections =
    [
        ("Calls", CallsNotes),
        ("Waits", WaitsNotes),
        ("Balancing and failover", ""),
        ("Cluster", ClusterNotes),
        ("Singletons and topics", SingletonsNotes),
        ("Agents", AgentsNotes),
        ("Certificates", CertificatesNotes),
        ("Batching", ""),
    ];

    private static readonly InstrumentSpec[] Specs = [.. Instruments.All, .. Instruments.Batching];

    [Fact]
    public void Page_EqualsTheInstruments()
    {
        var instruments = CreateInstruments();
        Assert.Equal(
            Specs.Select(static s => (s.Name, s.Kind, (string?)s.Unit)).Order(),
            instruments.Select(static i => (i.Name, Instruments.KindOf(i), i.Unit)).Order());

        var sections = instruments.OrderBy(static i => i.Name, StringComparer.Ordinal).ToLookup(SectionOf);
        List<string> paragraphs = [Head];
        foreach (var (title, notes) in Sections)
        {
            paragraphs.AddRange(Describe(title, [.. sections[title]]));
            paragraphs.Add(notes);
        }

        var page = string.Join("\n\n", paragraphs.Where(static p => p.Length > 0)) + "\n";
        GeneratedFiles.Check("docs/reference/metrics.md", page.ReplaceLineEndings("\n"));
    }

    /// <summary>The libraries create their instruments in static constructors.</summary>
    private static List<Instrument> CreateInstruments()
    {
        var owners = EventIdsTests.Libraries.Append(typeof(RpcNet.Batching.RpcBatchOptions).Assembly)
            .SelectMany(static library => library.GetTypes())
            .Where(static t => t.Name.EndsWith("Metrics", StringComparison.Ordinal) || t.Name == "RpcTelemetry");
        foreach (var owner in owners)
        {
            RuntimeHelpers.RunClassConstructor(owner.TypeHandle);
        }

        var published = new ConcurrentBag<Instrument>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => published.Add(instrument) };
        listener.Start();
        return [.. published.Where(static i => i.Meter.Name.Split('.')[0] == "RpcNet")];
    }

    private static string SectionOf(Instrument instrument) => (instrument.Meter.Name, instrument.Name.Split('.')) switch
    {
        ("RpcNet.Batching", _) => "Batching",
        ("RpcNet.Cluster.Routing", _) => "Balancing and failover",
        ("RpcNet.Cluster", [_, "cluster", ..]) => "Cluster",
        ("RpcNet.Cluster", _) => "Singletons and topics",
        (_, [_, "agent", ..]) => "Agents",
        (_, [_, "certificate", ..]) => "Certificates",
        (_, [.., "waiting"] or [.., "wait", "duration"]) => "Waits",
        _ => "Calls",
    };

    private static IEnumerable<string> Describe(string title, List<Instrument> instruments)
    {
        var meter = Assert.Single(instruments.Select(static i => i.Meter.Name).Distinct());
        var shared = instruments.Select(AttributesOf).Aggregate(static (a, b) => [.. a.Intersect(b)]);
        yield return $"## {title}";
        yield return $"Meter `{meter}`.{ListAttributes("Common attributes", shared)}";
        yield return string.Join('\n', instruments.Select(i =>
            $"- `{i.Name}` ({Instruments.KindOf(i)}, `{i.Unit}`): {i.Description}"
            + ListAttributes("Attributes", [.. AttributesOf(i).Except(shared)])));
    }

    private static string[] AttributesOf(Instrument instrument)
    {
        var spec = Specs.Single(s => s.Name == instrument.Name);
        return [.. spec.Attributes, .. spec.Optional];
    }

    private static string ListAttributes(string label, string[] names) =>
        names.Length == 0 ? "" : $" {label}: `{string.Join("`, `", names)}`.";
}
