using System.Diagnostics;
using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Kit;

public sealed class TierTests
{
    [Theory]
    [InlineData(null, "-noColor", "Everyday")]
    [InlineData("", "--filter-class", "Everyday System Release")]
    [InlineData("System, release", "-method", "System Release")]
    [InlineData("sweep", "", "Everyday System Release Sweep")]
    [InlineData("soak", "", "Soak")]
    [InlineData("all", "", "Everyday System Release Sweep Soak")]
    public void Selection_ByVariableAndCommandLine_HasTheTiers(string? variable, string argument, string tiers) =>
        Assert.Equal(tiers, string.Join(' ', Enum.GetValues<Tier>().Where(new TestSelection(variable, null, [argument]).Includes)));

    [Theory]
    [InlineData("sytem", null)]
    [InlineData("system,", null)]
    [InlineData(null, "2")]
    [InlineData(null, "0/2")]
    [InlineData(null, "3/2")]
    public void Selection_WithATypo_IsRefused(string? tiers, string? part) =>
        Assert.Throws<ArgumentException>(() => new TestSelection(tiers, part, []));

    [Fact]
    public void Parts_Together_HaveEachTestOnce()
    {
        var tests = Enumerable.Range(0, 300).Select(static seed => $"Test(seed: {seed})").ToList();

        var parts = Enumerable.Range(1, 3).Select(part => tests.FindAll(new TestSelection(null, $"{part}/3", []).IsInPart)).ToList();

        Assert.Equal(tests.Order(), parts.SelectMany(static part => part).Order());
        Assert.All(parts, static part => Assert.InRange(part.Count, 70, 130));
    }

    [Theory]
    [Tier(Tier.System)]
    [InlineData("everyday", "")]
    [InlineData("system", "System")]
    [InlineData("ci", "Release System")]
    [InlineData("all", "Release Sweep System")]
    public async Task Discovery_OfATheoryWithRowsInSeveralTiers_FindsTheSelectedRows(string tiers, string rows)
    {
        string[] arguments = [typeof(TierTests).Assembly.Location, "-list", "tests", "-method", $"*{nameof(Row_RunsInItsTier)}"];

        var listed = await Shell.RunAsync(
            new ProcessStartInfo("dotnet", arguments) { Environment = { ["RPCNET_TESTS"] = tiers, ["RPCNET_PART"] = null } });

        Assert.Equal(rows, string.Join(' ', Regex.Matches(listed, @"(?<=tier: )\w+").Select(static match => match.Value).Order()));
    }

    [Theory]
    [Tier(Tier.System)]
    [InlineData(Tier.System)]
    [TierData(Tier.Release, Tier.Release)]
    [TierData(Tier.Sweep, Tier.Sweep)]
    public void Row_RunsInItsTier(Tier tier) => Assert.True(TestRun.Selection.Includes(tier));
}
