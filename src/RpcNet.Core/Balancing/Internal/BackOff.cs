namespace RpcNet.Balancing;

/// <summary>Computes pauses between attempts.</summary>
internal static class BackOff
{
    /// <summary>min(<paramref name="longest"/>, <paramref name="first"/> · 2^<paramref name="times"/>).</summary>
    public static TimeSpan Doubled(TimeSpan first, int times, TimeSpan longest)
    {
        var pause = first * Math.Pow(2, Math.Min(times, 20));
        return pause < longest ? pause : longest;
    }

    /// <summary>The pause that has doubled with each failure, ±20 %.</summary>
    public static TimeSpan Growing(TimeSpan first, int failures, TimeSpan longest, RandomSource random) =>
        Jittered(Doubled(first, failures, longest), random);

    /// <summary>The pause ±20 %, so that clients that started together don't retry together.</summary>
    public static TimeSpan Jittered(TimeSpan pause, RandomSource random) => pause * (0.8 + (0.4 * random.NextDouble()));
}
