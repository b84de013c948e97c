using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;
using RpcNet.Statistics;

namespace RpcNet.Cli.Cluster;

/// <summary>What the commands print with --json. Other programs read it, so names and units stay.</summary>
internal static class Json
{
    private static readonly JsonSerializerOptions s_options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,

        // The output isn't HTML, and φ stays φ.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Writes a value on one line.</summary>
    public static void Write(TextWriter output, object value) => output.WriteJson(JsonSerializer.Serialize(value, s_options));

    public static object Of(MemberInfo m) => new
    {
        m.Id,
        m.Name,
        m.Address,
        State = m.State.ToString().ToLowerInvariant(),
        m.Since,
        m.IsDraining,
        DrainingSince = m.IsDraining ? m.DrainChangedAt : null,
        m.Ejected,
        m.EjectedSince,
        m.EjectedUntil,
        m.Phi,
        m.InFlight,
        RoundTripMs = m.RoundTrip?.TotalMilliseconds,
        m.Zone,
        m.Version,
        m.RpcNetVersion,
        m.Tags,
        m.Problem,
        m.Loads,
        AcceptsAgents = m.AcceptsAgents == true ? m.AcceptsAgents : null,
    };

    public static object Of(KnownAgent a) =>
        new { a.Name, a.State, a.LastSeen, a.Member, a.Address, a.Tags, a.CertificateExpires, a.Refusal };

    public static object Of(AdminEvent e) => new { e.Time, Kind = e.Kind.ToString(), e.Member, e.Observer, e.Text };

    public static object Of(ClusterView view, IEnumerable<MemberInfo> members)
    {
        var summary = new ClusterSummary(view);
        return new
        {
            view.Last.Time,
            view.Last.Observer,
            view.Last.HasQuorum,
            Members = members.Select(Of),
            Agents = view.Agents.IsEmpty ? null : AgentLines.Sort(view),
            AwayAgents = view.AwayAgents is [] ? null : view.AwayAgents.Select(Of),
            view.AgentProblem,
            view.Last.Cluster,
            view.Last.Environment,
            Roles = RolesOf(summary),
            summary.Problems,
            Singletons = SingletonsOf(summary),
        };
    }

    public static object Of(ClusterView view, Traffic traffic)
    {
        var summary = new ClusterSummary(view);
        return new
        {
            view.Last.Time,
            InFlight = view.Members.Values.Where(static m => m.InFlight is not null).ToDictionary(static m => m.Id, static m => m.InFlight),
            Methods = traffic.Methods.Select(Of),
            Callers = traffic.Callers.Select(Of),
            traffic.UnmeasuredCallers,
            summary.Capacity,
            Memory = view.Members.Values.Where(static m => m.Memory is not null).ToDictionary(static m => m.Id, static m => m.Memory),
            summary.Canary,
            view.Last.Cluster,
            view.Last.Environment,
            Roles = RolesOf(summary),
            summary.Problems,
            Singletons = SingletonsOf(summary),
        };
    }

    public static object Of(ClusterView view, CallLists calls) => new
    {
        view.Last.Time,
        Running = calls.Running.Select(Of),
        calls.RunningCount,
        Failed = calls.Failed.Select(Of),
        calls.Unlisted,
    };

    private static object Of(CallInfo c) => new
    {
        c.Id,
        c.Member,
        c.Method,
        AgeSeconds = c.Age.TotalSeconds,
        c.State,
        Status = c.Status?.ToString(),
        DurationMs = c.Duration?.TotalMilliseconds,
        c.User,
        c.Caller,
        c.TraceId,
    };

    private static object Of(MethodTraffic m) => new
    {
        m.Member,
        m.Target,
        m.Method,
        Seconds = m.Interval.TotalSeconds,
        Calls = m.Calls.ToDictionary(static c => c.Key.ToString(), static c => c.Value),
        m.Refused,
        P50Ms = DurationHistogram.From(m.Durations).Percentile(0.5)?.TotalMilliseconds,
        P99Ms = DurationHistogram.From(m.Durations).Percentile(0.99)?.TotalMilliseconds,
        m.Running,
        m.Waiting,
    };

    private static IEnumerable<object> SingletonsOf(ClusterSummary summary) =>
        summary.Singletons.Select(static s => new { s.Name, Holders = s.Holders.Select(static m => m.Id), s.FencingNumber });

    private static IEnumerable<object> RolesOf(ClusterSummary summary) =>
        summary.Roles.Where(static r => r.Name is not null).Select(static r => new { r.Name, Members = r.Members.Count, r.TakingCalls });
}
