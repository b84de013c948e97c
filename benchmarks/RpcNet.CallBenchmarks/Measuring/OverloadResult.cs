namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>What happened during and after an overload.</summary>
/// <param name="Capacity">Calls a second that the server answered just before.</param>
/// <param name="InTimePercent">Answers in time that arrived during the overload, as a share of the capacity.</param>
/// <param name="RefusedPercent">The overload's calls that failed within half of their deadline.</param>
/// <param name="FailedAfterPercent">The calls at half load that failed, from 1 s after the overload.</param>
internal sealed record OverloadResult(
    double Capacity, double InTimePercent, double RefusedPercent, double FailedAfterPercent)
{
    /// <summary>Returns the medians, but the worst round's failures: there should be none.</summary>
    public static OverloadResult Combine(IReadOnlyList<OverloadResult> rounds) => new(
        Medians.Of(rounds.Select(static r => r.Capacity)),
        Medians.Of(rounds.Select(static r => r.InTimePercent)),
        Medians.Of(rounds.Select(static r => r.RefusedPercent)),
        rounds.Max(static r => r.FailedAfterPercent));
}
