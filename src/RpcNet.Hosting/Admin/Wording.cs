using System.Globalization;

namespace RpcNet.Hosting.Admin;

/// <summary>Counts and lists in sentences.</summary>
internal static class Wording
{
    private const int MaxListed = 3;

    /// <summary>Such as "1 member" or "2 members".</summary>
    public static string Count(long number, string noun) => $"{number} {noun}{(number == 1 ? "" : "s")}";

    /// <summary>A duration in its largest unit, such as "14 min".</summary>
    public static string For(TimeSpan time) => time switch
    {
        { TotalSeconds: < 1 } => "0 s",
        { TotalMinutes: < 2 } => $"{(long)time.TotalSeconds} s",
        { TotalHours: < 2 } => $"{(long)time.TotalMinutes} min",
        { TotalDays: < 2 } => $"{(long)time.TotalHours} h",
        _ => $"{(long)time.TotalDays} days",
    };

    /// <summary>A duration with at most three digits, such as "0.18 ms" or "2.5 s".</summary>
    public static string Latency(TimeSpan time) => time.TotalMilliseconds switch
    {
        < 1 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.00} ms"),
        < 10 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.0} ms"),
        < 999.5 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} ms"),
        < 10_000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s"),
        _ => For(time),
    };

    /// <summary>Such as "expires in 9 days" or "expired 3 h ago".</summary>
    public static string Expiry(TimeSpan left) => left > TimeSpan.Zero ? $"expires in {For(left)}" : $"expired {For(-left)} ago";

    /// <summary>Such as "a", "a and b" or "a, b, c and 2 more".</summary>
    public static string List(IEnumerable<string> items) => items.ToList() switch
    {
        { Count: <= 1 } few => string.Concat(few),
        { Count: <= MaxListed } some => $"{string.Join(", ", some[..^1])} and {some[^1]}",
        var many => $"{string.Join(", ", many[..MaxListed])} and {many.Count - MaxListed} more",
    };
}
