using RpcNet.Cli.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Tests;

/// <summary>What the tool prints about a full worker.</summary>
public sealed class TopViewTests(ITestOutputHelper output)
{
    private const string Method = "docs.v1.Documents/Render";

    private static readonly ClusterView View = ClusterView.Empty.Apply(new ClusterUpdate
    {
        Observer = "a",
        HasQuorum = true,
        Members = [new() { Id = "a", Name = "heavy-1", InFlight = 2, Loads = [new(Method, 2, 5, 2, true), new("a/Idle", 0, 0, 1, false)] }],
        Traffic = new Traffic
        {
            Callers = [],
            Methods =
            [
                new()
                {
                    Member = "a",
                    Method = Method,
                    Interval = TimeSpan.FromSeconds(1),
                    Calls = { [RpcStatusCode.Ok] = 1, [RpcStatusCode.ResourceExhausted] = 30 },
                    Durations = { [84] = 1 },
                    Refused = 30,
                    IsWindow = true,
                },
            ],
        },
    });

    [Theory]
    [InlineData(39)]
    [InlineData(59)]
    [InlineData(79)]
    public void Top_InANarrowTerminal_KeepsWordsWhole(int width)
    {
        var lines = Screen.Fit(TopCommand.Describe(View, View.Traffic!, width), width, height: 100, before: 0);
        output.WriteLine(string.Join('\n', lines));
        var words = lines.SelectMany(static l => l.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();
        Assert.Subset(
            TopCommand.Describe(View, View.Traffic!, int.MaxValue).SelectMany(static l => l.Split(' ')).ToHashSet(), words.ToHashSet());
        Assert.Contains(
            $"PROBLEM {Method} is overloaded at heavy-1: 30 calls/s are refused", string.Join(' ', words), StringComparison.Ordinal);
        Assert.Contains($"{Method} 30 ", string.Join(' ', words), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.18, "0.18 ms")]
    [InlineData(999.7, "1.0 s")]
    [InlineData(2494, "2.5 s")]
    [InlineData(20_000, "20 s")]
    [InlineData(1_200_000, "20 min")]
    public void Latency_HasAtMostThreeDigits(double milliseconds, string text) =>
        Assert.Equal(text, Words.Latency(TimeSpan.FromMilliseconds(milliseconds)));

    [Theory]
    [InlineData(47, false)]
    [InlineData(48, true)]
    public void Top_ShowsTheMemoryBudget_AndAProblemWhenItIsFull(int used, bool isProblem)
    {
        var view = View.Apply(View.Last with { Members = [new() { Id = "a", Name = "a", Memory = new(used, 48) }] });

        var text = string.Join('\n', TopCommand.Describe(view, view.Traffic!, 200));

        Assert.Contains($"{used}/48 MiB", text, StringComparison.Ordinal);
        Assert.Equal(isProblem, text.Contains("a refuses large calls", StringComparison.Ordinal));
    }

    [Fact]
    public void Top_WithACanary_ComparesTheSidesOfItsRoleByTheirRates()
    {
        var served = View.Traffic!.Methods[0];
        var good = served with
        {
            Member = "old",
            Interval = 2 * served.Interval,
            Calls = new() { [RpcStatusCode.Ok] = 1178 },
            Durations = new() { [40] = 1178 },
        };
        var update = View.Last with
        {
            Members =
            [
                new() { Id = "a", Name = "a", Tags = { ["role"] = "docs", ["VERSION"] = "2" } },
                new() { Id = "old", Name = "old", Tags = { ["role"] = "docs" } },
                new() { Id = "web", Name = "web", Tags = { ["role"] = "web" }, Canary = new("version=2", 5) },
            ],
            Traffic = new() { Methods = [served, good, good with { Member = "web" }] },
        };
        var view = View.Apply(update);

        var lines = TopCommand.Describe(view, view.Traffic!, 200).Where(static l => l.StartsWith("docs: ", StringComparison.Ordinal));

        Assert.Equal(
            ["docs: version=2 31 97 % 2.5 s 2.5 s 5.0 % 5 % 1 30 ResourceExhausted", "docs: stable 1178 0 % 1.2 ms 1.2 ms 95 % 1"],
            lines.Select(static l => string.Join(' ', l.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
    }

    [Fact]
    public void Drain_NamesTheCallsThatAreLeft()
    {
        var progress = new DrainProgress("a");
        progress.Next(View);
        Assert.Equal($"heavy-1 still has 2 calls: {Method} (2)", progress.Remaining);
    }
}
