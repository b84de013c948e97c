using RpcNet.Balancing;

namespace RpcNet.Cluster.Tests.Balancing;

public sealed class HealthPolicyTests
{
    /// <param name="calls">In order: "a" is an answer of server A, and "A" a failure. The verdict is about A.</param>
    [Theory]
    [InlineData("bcA", "Use")]
    [InlineData("AbcAbcAbcA", "Use")]
    [InlineData("AbcAbcAbcAbcA", "Avoid")]
    [InlineData("AbcAbcAbcAbcA", "Use", 0)]
    [InlineData("AbcA", "Avoid", 2)]
    [InlineData("AAAAA", "Limit")]
    [InlineData("abcAbcabcA", "Limit")]
    [InlineData("ABCABCABCABCABCA", "Use")]
    [InlineData("AbCaBcAbCaBcAbCaBcA", "Use")]
    [InlineData("ABcABcABcABcA", "Avoid")]
    [InlineData("AbbbbccccaAbbbbccccaAbbbbccccaAbbbbccccaAbbbbccccaAbbbbccccaA", "Avoid")]
    [InlineData("AbbbbccccBAbbbbccccCAbbbbccccAbbbbccccAbbbbccccA", "Avoid")]
    public void Judge_AfterTheseCalls_Answers(string calls, string expected, int threshold = 5)
    {
        var verdict = Judge(calls, threshold);

        Assert.Equal(expected, $"{verdict.Action}");
        Assert.NotEmpty(verdict.Reason);
    }

    /// <summary>A has failed many calls, but so have the others. The difference is just enough for a limit.</summary>
    [Fact]
    public void Judge_DifferenceThatChanceCanExplain_LeavesASlotIdleOnlyBriefly()
    {
        var verdict = Judge(Repeat("abcAbCaBcAbc", 7) + "aAA");

        Assert.Equal(HealthAction.Limit, verdict.Action);
        Assert.InRange(verdict.FirmRounds, 0, 2);
    }

    [Theory]
    [InlineData("A", 10)]
    [InlineData("AbcAbcabc", 6)]
    public void Judge_FailuresThatGoOn_LeaveASlotIdleForLong(string further, int count)
    {
        var verdict = Judge(Repeat("abcAbCaBcAbc", 7) + Repeat(further, count) + "A");

        Assert.Equal(32, verdict.FirmRounds);
    }

    private static string Repeat(string calls, int count) => string.Concat(Enumerable.Repeat(calls, count));

    private static Verdict Judge(string calls, int threshold = 5)
    {
        var records = new HealthRecord[3];
        foreach (var (index, call) in calls.Index())
        {
            var moment = new Moment(index + 1, index + 1);
            if (char.IsUpper(call))
            {
                records[call - 'A'].AddFailure(moment, affinityKey: null);
            }
            else
            {
                records[call - 'a'].AddAnswer(moment, duration: null);
            }
        }

        Peers others = default;
        others.Add(records[1], callsInFlight: 0, records[0].ComparedSince);
        others.Add(records[2], callsInFlight: 0, records[0].ComparedSince);

        return HealthPolicy.Judge(CallOutcome.Error, records[0], others, unansweredCalls: 0, threshold);
    }
}
