namespace RpcNet.Hosting.Admin;

/// <summary>The canaries of a role, or its stable members, with the calls that they have served recently.</summary>
internal sealed class CanarySide(string name, string? wanted, int members, CallTotals calls, CallTotals bothSides)
{
    public string Name => name;

    /// <summary>The configured share, such as "5 %"; null for the stable side.</summary>
    public string? Wanted => wanted;

    public int Members => members;

    public long Calls => calls.Count;

    public double? SharePercent => bothSides.Calls > 0 ? 100 * calls.Calls / bothSides.Calls : null;

    public double? ErrorPercent => calls.Calls > 0 ? 100 * calls.Errors / calls.Calls : null;

    public string? Failures => calls.Statuses;

    public double? P50Ms => calls.Percentile(0.5)?.TotalMilliseconds;

    public double? P99Ms => calls.Percentile(0.99)?.TotalMilliseconds;
}
