using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Tests.Support;

/// <summary>The cluster in the documentation's pictures: a shop in three zones on a busy day.</summary>
internal sealed class Shop(DateTimeOffset now)
{
    private static readonly (string Method, double Share, int Bucket)[] Methods =
    [
        ("shop.v1.Orders/Place", 0.2, 52),
        ("shop.v1.Orders/Get", 0.4, 36),
        ("shop.v1.Orders/List", 0.15, 48),
        ("shop.v1.Orders/Track", 0.05, 40),
        ("shop.v1.Payments/Authorize", 0.2, 62),
    ];

    private readonly Random _random = new(7);

    private readonly List<MemberInfo> _members =
    [
        Create("director", "eu-1", "director", 0),
        .. Enumerable.Range(1, 9).Select(static i => Create($"worker-{i}", $"eu-{((i - 1) / 3) + 1}", "worker", (i * 5 % 7) + 1)),
    ];

    /// <summary>All members, with the events of the last hour.</summary>
    public ClusterUpdate Begin() => FakeAdmin.Update(_members.Select(m => m.Id switch
    {
        "worker-5" => m with { State = MemberState.Failed, Since = now.AddSeconds(-96), InFlight = null, Phi = null },
        "worker-3" => m with { IsDraining = true, DrainChangedAt = now.AddMinutes(-4), Tags = new(m.Tags) { ["draining"] = "true" }, InFlight = 1 },
        "worker-8" => m with { Ejected = "by director: 5 consecutive calls failed", EjectedSince = now.AddSeconds(-6), EjectedUntil = now.AddSeconds(28), InFlight = 0 },
        _ => m,
    })) with
    {
        Time = now.AddMinutes(-5),
        Events =
        [
            .. Enumerable.Range(1, 9).Select(i => Event(-52 + (0.4 * i), AdminEventKind.Left, $"worker-{i}", "left")),
            .. Enumerable.Range(1, 9).Select(i => Event(-51.8 + (0.4 * i), AdminEventKind.Joined, $"worker-{i}", $"joined at 10.0.{((i - 1) / 3) + 1}.{10 + i}:61000")),
            Event(-31, AdminEventKind.Ejected, "worker-4", "", "director sends no calls to worker-4 for 10 s: its calls take 170 ms (geometric mean), those of the others 9 ms"),
            Event(-30.8, AdminEventKind.Returned, "worker-4", "", "director sends calls to worker-4 again"),
            Event(-17, AdminEventKind.Suspected, "worker-9", "doesn't answer worker-2"),
            Event(-16.9, AdminEventKind.Recovered, "worker-9", "answers again"),
            Event(-4, AdminEventKind.TagsChanged, "worker-3", "gets no new calls"),
            Event(-4, AdminEventKind.Action, "worker-3", "was drained by alice from the dashboard"),
            Event(-1.65, AdminEventKind.Suspected, "worker-5", "doesn't answer worker-1"),
            Event(-1.6, AdminEventKind.Failed, "worker-5", "failed"),
            Event(-0.1, AdminEventKind.Ejected, "worker-8", "", "director sends no calls to worker-8 for 30 s: 5 consecutive calls failed"),
        ],
    };

    /// <summary>The calls of three seconds.</summary>
    /// <param name="ago">How long ago they were.</param>
    public ClusterUpdate Call(TimeSpan ago)
    {
        var busy = 900 + (160 * Math.Sin(ago.TotalSeconds / 40)) + _random.Next(60);
        var serving = _members.Where(m => m.Id switch
        {
            "director" or "worker-3" => false,
            "worker-5" => ago.TotalSeconds > 98,
            "worker-8" => ago.TotalSeconds > 6,
            _ => true,
        }).ToList();
        List<MethodTraffic> served = [.. serving.SelectMany(m => Methods.Select(x => Count(m, x, busy / serving.Count * (0.85 + (0.3 * _random.NextDouble())), ago)))];
        return new ClusterUpdate
        {
            Observer = "director",
            HasQuorum = true,
            Cluster = "shop",
            Environment = "Production",
            Time = now - ago,
            Traffic = new Traffic
            {
                Methods = served,
                Calls = new() { Running = [Export], RunningCount = 1 },

                // Failed calls succeed at another worker.
                Callers = [.. served.Select(static m => m with { Member = "director", Target = "cluster:role=worker", Calls = new() { [RpcStatusCode.Ok] = m.Calls[RpcStatusCode.Ok] } })],
            },
        };
    }

    private static CallInfo Export => new()
    {
        Id = "5f3a9c21",
        Member = "worker-1",
        Method = "shop.v1.Orders/Export",
        Age = TimeSpan.FromMinutes(14),
        State = "running",
        User = "alice",
        Caller = "director",
        TraceId = "4bf92f3577b34da6a3ce929d0e0e4736",
    };

    private static MemberInfo Create(string id, string zone, string role, int load) => FakeAdmin.Member(id) with
    {
        Address = $"10.0.{zone[^1]}.{10 + (id[^1] - '0')}:61000",
        InFlight = load,
        RpcNetVersion = "0.1.0",
        Version = id is "worker-7" or "worker-8" or "worker-9" ? "2.8.0" : "2.8.1",
        RoundTrip = TimeSpan.FromMilliseconds(0.6),
        Since = DateTimeOffset.UtcNow.AddMinutes(-50),
        Tags = new() { ["role"] = role, ["zone"] = zone },
    };

    private static MethodTraffic Count(MemberInfo member, (string Method, double Share, int Bucket) method, double rate, TimeSpan ago)
    {
        var calls = (long)Math.Round(3 * rate * method.Share);
        var failed = method.Method.EndsWith("Authorize", StringComparison.Ordinal) && member.Id == "worker-8" && ago.TotalSeconds < 12 ? 5 : 0;
        return new MethodTraffic
        {
            Member = member.Id,
            Method = method.Method,
            Interval = TimeSpan.FromSeconds(3),
            IsWindow = true,
            Calls = failed == 0 ? new() { [RpcStatusCode.Ok] = calls } : new() { [RpcStatusCode.Ok] = calls, [RpcStatusCode.Unavailable] = failed },
            Durations = new() { [method.Bucket] = calls * 9 / 10, [method.Bucket + 7] = calls / 10 },
        };
    }

    private AdminEvent Event(double minutes, AdminEventKind kind, string member, string what, string? text = null) => new()
    {
        Time = now.AddMinutes(minutes),
        Kind = kind,
        Member = member,
        Observer = "director",
        Text = text ?? $"{member} {what}",
        Tags = kind is AdminEventKind.Action or AdminEventKind.Ejected or AdminEventKind.Returned ? null : new() { ["role"] = "worker", ["zone"] = $"eu-{((member[^1] - '1') / 3) + 1}" },
    };
}
