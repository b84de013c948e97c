namespace RpcNet.TestKit;

/// <summary>What the environment variables ask of this run.</summary>
public static class TestRun
{
    public static bool IsSlowTier => Environment.GetEnvironmentVariable("RPCNET_TESTS") == "all";

    /// <summary>Whether tests write the generated files that they otherwise only compare.</summary>
    public static bool UpdatesFiles => Environment.GetEnvironmentVariable("RPCNET_UPDATE_FILES") == "1";

    /// <summary>Skips the test in the fast tier.</summary>
    public static void RequireSlowTier(string reason = "set RPCNET_TESTS=all for the slow tier") =>
        Assert.SkipUnless(IsSlowTier, reason);

    /// <summary>The seeds from 1 to the tier's number, unless RPCNET_SEEDS names others: "17" or "100-199".</summary>
    public static int[] Seeds(int fast, int slow)
    {
        var range = Environment.GetEnvironmentVariable("RPCNET_SEEDS") ?? $"1-{(IsSlowTier ? slow : fast)}";
        var ends = Array.ConvertAll(range.Split('-'), int.Parse);
        return [.. Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)];
    }
}
