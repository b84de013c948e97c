namespace RpcNet.TestKit;

/// <summary>Puts a long test of a suite into <see cref="Tier.Soak"/> for some classes, and leaves it out of the others.</summary>
public sealed class SoakInAttribute(params Type[] classes) : TierAttribute
{
    public override Tier? Choose(FoundTest test) => classes.Contains(test.Class) ? Tier.Soak : null;
}
