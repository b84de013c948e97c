using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace RpcNet.TestKit;

/// <summary>Like <see cref="InlineDataAttribute"/>, for a row that belongs to a later tier than its theory.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class TierDataAttribute(Tier tier, params object?[] data) : DataAttribute
{
    internal const string Trait = nameof(Tier);

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([new TheoryDataRow(data).WithTrait(Trait, $"{tier}")]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
