using System.Text.RegularExpressions;
using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests.Habits;

public sealed class HabitTests
{
    private const string Project = "RpcNet.Habits";

    private static readonly string Artifacts = Path.Combine(Repository.Root, "artifacts", "habits");
    private static readonly string MainProgram = Repository.Executable(Repository.Assets, Project);
    private static readonly Lazy<Task<Column>> MainColumn = new(() => Column.RunAsync("main", MainProgram));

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
        var sources = await Versions.BuildWithReleaseAsync(Project);
        var release = await Column.RunAsync(Release.Name, Repository.Executable(Repository.Assets, Project, sources));
        var platform = await Column.RunAsync("grpc-dotnet", MainProgram, "--grpc");
        Column[] others = [release, platform];
        var main = await MainColumn.Value;
        Directory.CreateDirectory(Artifacts);
        File.WriteAllLines(Path.Combine(Artifacts, "table.md"), ResultTable.Format([main, .. others]));

        var established = main.Cells.Keys.Where(habit => others.Any(column => column.Passes(habit))).ToList();
        main.AssertPasses(established.Except(ReadDifferences()));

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
