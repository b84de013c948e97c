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

        var verdict = HealthPolicy.Judge(CallOutcome.Error, records[0], others, unansweredCalls: 0, threshold);

        Assert.Equal(expected, $"{verdict.Action}");
        Assert.NotEmpty(verdict.Reason);
    }
}
