namespace RpcNet.TestKit;

/// <summary>What the environment variables ask of this run.</summary>
public static class TestRun
{
    public static TestSelection Selection { get; } = new(
        Environment.GetEnvironmentVariable("RPCNET_TESTS"),
        Environment.GetEnvironmentVariable("RPCNET_PART"),
        Environment.GetCommandLineArgs());

    /// <summary>Whether tests should use all their seeds and rows. To choose tests, use <see cref="TierAttribute"/>.</summary>
    public static bool IsNightly => Selection.Includes(Tier.Nightly);

    /// <summary>Whether tests write the generated files that they otherwise only compare.</summary>
    public static bool UpdatesFiles => Environment.GetEnvironmentVariable("RPCNET_UPDATE_FILES") == "1";

    /// <summary>All rows in a nightly run. Other runs get the fewer rows of <see cref="Cover"/>.</summary>
    public static IEnumerable<ITheoryDataRow> Rows(IEnumerable<ITheoryDataRow> all) => IsNightly ? all : Cover(all);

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
        var range = Environment.GetEnvironmentVariable("RPCNET_SEEDS") ?? $"1-{(IsNightly ? slow : fast)}";
        var ends = Array.ConvertAll(range.Split('-'), int.Parse);
        return [.. Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)];
    }
}
