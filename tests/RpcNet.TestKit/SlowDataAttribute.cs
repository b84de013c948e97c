using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace RpcNet.TestKit;

/// <summary>A row of a theory that the fast tier skips.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class SlowDataAttribute(params object?[] data) : DataAttribute
{
    public object?[] Data => data;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([new TheoryDataRow(data) { Skip = TestRun.IsSlowTier ? null : "set RPCNET_TESTS=all for the slow tier" }]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
