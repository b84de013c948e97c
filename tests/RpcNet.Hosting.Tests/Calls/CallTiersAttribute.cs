using System.Collections.Concurrent;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>Lets each class of the <see cref="CallSuite"/> choose the tiers of its cases.</summary>
internal sealed class CallTiersAttribute : TierAttribute
{
    private static readonly ConcurrentDictionary<Type, CallSuite> Suites = [];

    public override Tier? Choose(FoundTest test) =>
        Suites.GetOrAdd(test.Class, static type => (CallSuite)Activator.CreateInstance(type)!).ChooseTier(TurnAttribute.Find(test));
}
