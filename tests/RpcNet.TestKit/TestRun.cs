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

    /// <summary>All rows in the slow tier. The fast tier gets the fewer rows of <see cref="Cover"/>.</summary>
    public static IEnumerable<ITheoryDataRow> Rows(IEnumerable<ITheoryDataRow> all) => IsSlowTier ? all : Cover(all);

    /// <summary>A few of the rows, always the same, which together have every value of every column.</summary>
    public static IEnumerable<ITheoryDataRow> Cover(IEnumerable<ITheoryDataRow> all)
    {
        var rows = all.ToList();
        var uses = new Dictionary<(int Column, object? Value), int>();
        int Uses((int, object?) cell) => uses.GetValueOrDefault(cell);
        int Unused(ITheoryDataRow row) => row.GetData().Index().Count(cell => Uses(cell) == 0);

        // Of equally good rows, it takes the one with the rarest values, so that the values of a short column alternate.
        while (rows.OrderByDescending(Unused).ThenBy(row => row.GetData().Index().Sum(Uses)).FirstOrDefault() is { } next && Unused(next) > 0)
        {
            foreach (var cell in next.GetData().Index())
            {
                uses[cell] = Uses(cell) + 1;
            }

            yield return next;
        }
    }

    /// <summary>The seeds from 1 to the tier's number, unless RPCNET_SEEDS names others: "17" or "100-199".</summary>
    public static int[] Seeds(int fast, int slow)
    {
        var range = Environment.GetEnvironmentVariable("RPCNET_SEEDS") ?? $"1-{(IsSlowTier ? slow : fast)}";
        var ends = Array.ConvertAll(range.Split('-'), int.Parse);
        return [.. Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)];
    }
}
