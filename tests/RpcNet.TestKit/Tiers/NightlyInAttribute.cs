namespace RpcNet.TestKit;

/// <summary>Puts a long test of a suite into <see cref="Tier.Nightly"/> for some classes, and leaves it out of the others.</summary>
public sealed class NightlyInAttribute(params Type[] classes) : TierAttribute
{
    public override Tier? Choose(FoundTest test) => classes.Contains(test.Class) ? Tier.Nightly : null;
}
