using System.Reflection;
using RpcNet.Hosting.Configuration;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>The attributes that apply to a method: those of its contract, and of the classes that AddService names.</summary>
internal sealed class ServedAttributes(ServedObject served, RpcMethod method)
{
    /// <summary>Returns the attributes that say who may call. Only the class that does the work can open the method.</summary>
    /// <exception cref="InvalidOperationException">They can't be read.</exception>
    public List<PlacedAttribute> ReadRules()
    {
        var inner = ReadRules(served.Classes[^1]);
        var outer = served.Classes[..^1].Select(ReadRules).Where(static rules => !Opens(rules)).SelectMany(static rules => rules)
            .Where(rule => !inner.Exists(other => other.Member == rule.Member))
            .ToList();
        return outer.Count > 0 && Opens(inner) ? outer : [.. inner, .. outer];
    }

    /// <summary>Returns the members that can state a concurrency limit, the most specific first.</summary>
    public MemberInfo[] FindMembers()
    {
        var classes = served.Classes.Where(static type => !type.IsInterface).Reverse().DefaultIfEmpty(served.Declared);
        return [.. classes.SelectMany(type => FindMembers(type).Index()).OrderBy(static m => m.Index).Select(static m => m.Item)];
    }

    /// <summary>Whether another class would refuse callers that the method admits.</summary>
    /// <exception cref="InvalidOperationException">The attributes can't be read.</exception>
    public bool LacksRuleOf(Type other)
    {
        var wanted = ReadRules(other);
        if (wanted.Count == 0 || Opens(wanted))
        {
            return false;
        }

        // As in ASP.NET Core, [AllowAnonymous] cancels what a class inherits.
        var present = ReadRules();
        var applied = Opens(present) && !IsBaseClass(other) ? ReadRules(served.Contract) : present;
        return !wanted.TrueForAll(rule => applied.Exists(a => a.Attribute.Equals(rule.Attribute) || a.Member == rule.Member));
    }

    /// <summary>Whether another class would give the method a concurrency limit that it doesn't have.</summary>
    public bool LacksLimitOf(Type other)
    {
        var wanted = FindLimit(FindMembers(other));
        if (wanted is null || wanted.Equals(FindLimit(FindMembers(served.Contract))))
        {
            return false;
        }

        // A class can replace the limit of its base class.
        return FindLimit(FindMembers()) is not { } present || !(present.Equals(wanted) || IsBaseClass(other));
    }

    private static bool Opens(List<PlacedAttribute> rules) => rules.Exists(static rule => rule.Opens);

    private static RpcConcurrencyLimitAttribute? FindLimit(MemberInfo[] members) =>
        Array.Find(members, MethodLimits.HasLimit)?.GetCustomAttribute<RpcConcurrencyLimitAttribute>();

    private bool IsBaseClass(Type other) => served.Classes[^1].IsSubclassOf(other);

    private List<PlacedAttribute> ReadRules(Type type) => MethodAttributes.Read(served.Contract, method, type);

    private MemberInfo[] FindMembers(Type type) => served.Contract.IsInterface
        ? ContractMethods.FindMembers(served.Contract, method, type)
        : [MethodAttributes.FindOverride(served.Contract, method.Name, type), type];
}
