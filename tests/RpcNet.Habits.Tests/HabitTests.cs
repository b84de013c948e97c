using System.Text.RegularExpressions;

namespace RpcNet.Habits.Tests;

[Tier(Tier.CI)]
public sealed class HabitTests
{
    private static readonly string[] Releases = ["0.4", "0.5"];

    private static readonly Lazy<Task<Column>> MainColumn = new(() => Column.RunAsync("main", HabitsProgram.OfMain));

    [Fact]
    public async Task Habit_ThatIsNoDeliberateDifference_PassesOnMain()
    {
        var main = await MainColumn.Value;

        main.AssertPasses(main.Cells.Keys.Except(ReadDifferences()));
    }

    [Fact]
    public async Task DeliberateDifference_OnMain_StillDiffers()
    {
        var main = await MainColumn.Value;

        Assert.Empty(ReadDifferences().Except(main.Failures));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Habit_ThatPassesInAnotherColumn_PassesOnMain()
    {
        var others = new List<Column>();
        foreach (var release in Releases)
        {
            others.Add(await Column.RunAsync(release, await HabitsProgram.BuildAsync(release)));
        }

        var platform = await Column.RunAsync("grpc-dotnet", HabitsProgram.OfMain, "--grpc");
        others.Add(platform);
        var main = await MainColumn.Value;
        Directory.CreateDirectory(HabitsProgram.Artifacts);
        File.WriteAllLines(Path.Combine(HabitsProgram.Artifacts, "table.md"), ResultTable.Format([main, .. others]));

        var established = main.Cells.Keys.Where(habit => others.Any(column => column.Passes(habit))).ToList();
        main.AssertPasses(established.Except(ReadDifferences()));
        Assert.Empty(ReadDifferences().Except(established));

        // A failure there means that the habit or the seam is wrong.
        platform.AssertPasses(platform.Cells.Keys);
    }

    /// <summary>Returns the habits in the manual's table. A row without a reason doesn't count.</summary>
    private static IEnumerable<string> ReadDifferences() =>
        File.ReadLines(Path.Combine(Repository.Root, "docs", "decide", "comparisons.md"))
            .Select(line => Regex.Match(line, @"^(?:\| [^ |][^|]*){3}<!--habit:(\w+)--> \|$"))
            .Where(row => row.Success)
            .Select(row => row.Groups[1].Value);
}
