using System.Diagnostics;
using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Kit;

public sealed class TierTests
{
    [Theory]
    [InlineData(null, "-noColor", "Everyday")]
    [InlineData("", "--filter-class", "Everyday CI")]
    [InlineData("CI, nightly", "-method", "CI Nightly")]
    [InlineData("ci", "", "CI")]
    [InlineData("all", "", "Everyday CI Nightly")]
    public void Selection_ByVariableAndCommandLine_HasTheTiers(string? variable, string argument, string tiers) =>
        Assert.Equal(tiers, string.Join(' ', Enum.GetValues<Tier>().Where(new TestSelection(variable, null, [argument]).Includes)));

    [Theory]
    [InlineData("nigthly", null)]
    [InlineData("ci,", null)]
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
    [Tier(Tier.CI)]
    [InlineData("everyday", "")]
    [InlineData("ci", "CI")]
    [InlineData("nightly", "Nightly")]
    [InlineData("all", "CI Nightly")]
    public async Task Discovery_OfATheoryWithRowsInSeveralTiers_FindsTheSelectedRows(string tiers, string rows)
    {
        string[] arguments = [typeof(TierTests).Assembly.Location, "-list", "tests", "-method", $"*{nameof(Row_RunsInItsTier)}"];

        var listed = await Shell.RunAsync(
            new ProcessStartInfo("dotnet", arguments) { Environment = { ["RPCNET_TESTS"] = tiers, ["RPCNET_PART"] = null } });

        Assert.Equal(rows, string.Join(' ', Regex.Matches(listed, @"(?<=tier: )\w+").Select(static match => match.Value).Order()));
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(Tier.CI)]
    [TierData(Tier.Nightly, Tier.Nightly)]
    public void Row_RunsInItsTier(Tier tier) => Assert.True(TestRun.Selection.Includes(tier));
}
