namespace RpcNet.Hosting.Tests.Lifecycle;

/// <summary>Thins out the theories that combine each kind of target with each way to start a host.</summary>
internal static class FastTier
{
    /// <summary>Skips all ways but one for each target. Four consecutive values of <paramref name="turn"/> cover all ways.</summary>
    public static void SelectOneStart(int turn, bool isServiceFirst, bool isConcurrent) => Assert.SkipUnless(
        TestRun.IsSlowTier || turn % 4 == (isServiceFirst ? 1 : 0) + (isConcurrent ? 2 : 0),
        "set RPCNET_TESTS=all for all combinations");
}
