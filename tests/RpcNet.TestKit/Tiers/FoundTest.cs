using System.Reflection;

namespace RpcNet.TestKit;

/// <summary>A fact, or one row of a theory. If xUnit can't serialize a theory's rows, the theory is one test.</summary>
/// <param name="Class">The class that runs the test, which may have inherited the method.</param>
/// <param name="Name">The full name, with the arguments.</param>
public sealed record FoundTest(Type Class, MethodInfo Method, string Name, object?[] Arguments)
{
    /// <summary>Returns the latest of the tiers that apply, or null if an attribute leaves the test out.</summary>
    public Tier? FindTier()
    {
        List<TierAttribute> attributes =
        [
            .. Class.Assembly.GetCustomAttributes<TierAttribute>(),
            .. Class.GetCustomAttributes<TierAttribute>(),
            .. Method.GetCustomAttributes<TierAttribute>(),
        ];
        var tiers = attributes.ConvertAll(attribute => attribute.Choose(this));
        return tiers.Contains(null) ? null : tiers.Append(Tier.Everyday).Max();
    }
}
