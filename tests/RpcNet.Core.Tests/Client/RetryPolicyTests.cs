using RpcNet.Client.Internal;
using RpcNet.Framing;

namespace RpcNet.Core.Tests.Client;

/// <summary>The policy's rules, over every fault and every state of a call.</summary>
public sealed class RetryPolicyTests
{
    private static readonly bool[] Both = [false, true];

    private static IEnumerable<(RpcFaultException Fault, RetryState Call, RetryDecision Decision)> Retries =>
        from fault in AllFaults()
        from bits in Enumerable.Range(0, 16)
        let call = new RetryState((bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0)
        let decision = RetryPolicy.Decide(fault, call)
        where decision.Action != RetryAction.Fail
        select (fault, call, decision);

    [Fact]
    public void Call_ThatMayHaveRun_IsSentAgainOnlyIfIdempotentAndWithinItsAttempts()
    {
        var repeated = Retries.Where(static r => r.Fault.MayHaveExecuted).ToList();
        Assert.NotEmpty(repeated);
        Assert.All(repeated, static r => Assert.True(r is { Call: { IsIdempotent: true, HasAttemptsLeft: true }, Fault.Status: RpcStatusCode.Unavailable }));
    }

    [Fact]
    public void Call_TiedToItsAttempt_IsNeverSentAgain() => Assert.DoesNotContain(Retries, static r => r.Call.IsCommitted);

    [Fact]
    public void Budget_ForLeavingALostServer_IsNotUsed() => Assert.Equal(
        [RetryCost.None, RetryCost.Attempt],
        Retries.Where(static r => r.Fault.InnerException is IOException).Select(static r => r.Decision.Cost).Distinct().Order());

    [Fact]
    public void ForwardedCall_LeavesAnOldServer_OnlyForAnother()
    {
        var retries = Retries.Where(static r => r.Fault.Message.Contains("forwarded", StringComparison.Ordinal)).ToList();
        Assert.Equal(4, retries.Count);
        Assert.All(retries, static r => Assert.True(r is { Call.HasOtherServer: true, Decision: { Action: RetryAction.OtherServer, Cost: RetryCost.None } }));
    }

    private static IEnumerable<RpcFaultException> AllFaults() =>
    [
        Faults.Unreachable("refused", new IOException()),
        LargeMetadata.CreateFault(default, 2, 1, "server"),
        Faults.CannotForward("a server"),
        .. Both.Select(static ran => Faults.Unavailable("lost", ran, new IOException())),
        .. from status in Enum.GetValues<RpcStatusCode>()
           from flags in new[] { FrameFlags.None, FrameFlags.NotExecuted, FrameFlags.SendLater, FrameFlags.NotExecuted | FrameFlags.SendLater }
           select Faults.ToException(FrameHeader.Create(FrameType.Fault, flags, 0, 0, 0, (uint)status), default),
    ];
}
