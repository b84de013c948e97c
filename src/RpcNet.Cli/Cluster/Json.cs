using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;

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
        m.Ejected,
        m.EjectedUntil,
        m.Phi,
        m.InFlight,
        RoundTripMs = m.RoundTrip?.TotalMilliseconds,
        m.Zone,
        m.Version,
        m.RpcNetVersion,
        m.Tags,
        m.Problem,
    };

    public static object Of(AdminEvent e) => new { e.Time, Kind = e.Kind.ToString(), e.Member, e.Observer, e.Text };

    public static object Of(ClusterView view, Traffic traffic) => new
    {
        view.Last.Time,
        InFlight = view.Members.Values.Where(static m => m.InFlight is not null).ToDictionary(static m => m.Id, static m => m.InFlight),
        Methods = traffic.Methods.Select(static m => new
        {
            m.Member,
            m.Method,
            Seconds = m.Interval.TotalSeconds,
            Calls = m.Calls.ToDictionary(static c => c.Key.ToString(), static c => c.Value),
            P50Ms = DurationBuckets.Percentile(m.Durations, 0.5)?.TotalMilliseconds,
            P99Ms = DurationBuckets.Percentile(m.Durations, 0.99)?.TotalMilliseconds,
        }),
        Samples = traffic.Samples.Select(static s => new { s.Time, s.Member, s.Method, Status = s.Status.ToString(), Ms = s.Duration.TotalMilliseconds, s.Caller }),
    };
}
