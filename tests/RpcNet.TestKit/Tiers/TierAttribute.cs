namespace RpcNet.TestKit;

/// <summary>Puts a project, class or method into a tier. If several tiers apply to a test, the latest one counts.</summary>
/// <remarks>A matrix derives from this attribute to choose a tier for each of its cases.</remarks>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
public class TierAttribute(Tier tier = Tier.Everyday) : Attribute
{
    /// <summary>Returns the tier of a test, or null if the test makes no sense in that class.</summary>
    public virtual Tier? Choose(FoundTest test) => tier;
}
