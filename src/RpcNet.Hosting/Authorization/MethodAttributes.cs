using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Authorization;

namespace RpcNet.Hosting.Authorization;

/// <summary>An attribute about authorization, and where it is.</summary>
internal readonly record struct PlacedAttribute(MemberInfo Member, object Attribute)
{
    public bool Opens => Attribute is IAllowAnonymous;

    public string Place => Member is not Type && Member.DeclaringType is { } type ? $"{type.Name}.{Member.Name}" : Member.Name;
}

/// <summary>Finds the attributes that say who may call a method. Where it's unclear whether one is meant for the method, it can only restrict it.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = ContractMethods.Kept)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = ContractMethods.Kept)]
internal static class MethodAttributes
{
    /// <summary>Returns the method of the interface; several if a hand-written contract has overloads.</summary>
    /// <exception cref="InvalidOperationException">There's none, so the attributes are unknown.</exception>
    public static List<MethodInfo> FindDeclarations(Type contract, RpcMethod method) =>
        ContractMethods.FindDeclarations(contract, method) is [_, ..] named ? named
            : throw new InvalidOperationException(
                $"{contract} has no method for {method}, so its [Authorize] attributes can't be read. Give the interface's method that name with [RpcMethod(Name = …)].");

    /// <summary>Returns the attributes of a contract's method when an object of a given type handles it.</summary>
    /// <exception cref="InvalidOperationException">The attributes are unknown.</exception>
    public static List<PlacedAttribute> Read(Type contract, RpcMethod method, Type implementation)
    {
        var isReadable = implementation.IsInterface || KeptClasses.Contains(implementation) || ContractMethods.IsClient(implementation);
        if (!isReadable)
        {
            throw CreateUnknownException(implementation);
        }

        if (!contract.IsInterface)
        {
            return [.. Read([implementation, FindOverride(contract, method.Name, implementation)], canOpen: true)];
        }

        var declarations = FindDeclarations(contract, method);
        var own = declarations.SelectMany(d => new MemberInfo[] { contract, d.DeclaringType!, implementation, d, FindTarget(implementation, d) }).Distinct().ToList();

        // A proxy that's generated at run time may implement the interface again, and pass its calls to the class that it derives from.
        var proxied = implementation is { Assembly.IsDynamic: true, BaseType: { } parent } && parent.IsAssignableTo(contract) ? Read(contract, method, parent) : [];

        // Interfaces that inherit the method, and those that only carry attributes. The class's other contracts have their own rules.
        var otherContracts = implementation.GetInterfaces().Where(i => !i.IsAssignableFrom(contract) && i.IsDefined(typeof(RpcServiceAttribute), inherit: false)).ToList();
        var related = implementation.GetInterfaces()
            .Where(i => i.IsAssignableFrom(contract) || !otherContracts.Exists(i.IsAssignableFrom))
            .Where(i => declarations.Exists(d => d.DeclaringType!.IsAssignableFrom(i)) || !ContractMethods.GetMethods(i).Any());
        return [.. Read(own, canOpen: declarations.Count == 1), .. Read(related.Except(own), canOpen: false), .. proxied.Where(p => !own.Contains(p.Member))];
    }

    /// <summary>Returns the attributes of a contract's method that aren't about authorization, the most specific last.</summary>
    public static object[] ReadOthers(Type contract, MethodInfo declaration, Type? implementation)
    {
        MemberInfo[] members = [contract, implementation ?? contract, declaration, FindTarget(implementation ?? contract, declaration)];
        return [.. members.Distinct().SelectMany(static m => m.GetCustomAttributes(inherit: true))
            .Where(static a => a is not (IAllowAnonymous or IAuthorizeData or IAuthorizationRequirementData))];
    }

    /// <summary>Returns the attributes of a delegate's methods. A method group also has those of its class.</summary>
    /// <exception cref="InvalidOperationException">The attributes are unknown.</exception>
    public static List<PlacedAttribute> Read(Delegate handler)
    {
        if (!handler.HasSingleTarget)
        {
            return [.. handler.GetInvocationList().SelectMany(Read).Where(static a => !a.Opens)];
        }

        if (handler.Target is Delegate inner && handler.Method.Name == nameof(Action.Invoke))
        {
            return Read(inner);
        }

        var method = handler.Method;
        var isLambda = method.Name.StartsWith('<');
        var owner = isLambda ? null : method.IsStatic ? method.DeclaringType : handler.Target?.GetType();
        return [.. Read([method], canOpen: true), .. Read(owner is null ? [] : [owner], canOpen: false)];
    }

    private static IEnumerable<PlacedAttribute> Read(IEnumerable<MemberInfo> members, bool canOpen) => members
        .SelectMany(static m => m.GetCustomAttributes(inherit: true), static (member, attribute) => new PlacedAttribute(member, attribute))
        .Where(a => a.Opens ? canOpen : a.Attribute is IAuthorizeData or IAuthorizationRequirementData);

    private static MethodInfo FindTarget(Type implementation, MethodInfo declared) =>
        ContractMethods.FindTarget(implementation, declared) ?? throw CreateUnknownException(implementation);

    /// <summary>Returns the method that runs for one of a base class. A method that only hides it doesn't.</summary>
    public static MethodInfo FindOverride(Type contract, string name, Type implementation)
    {
        for (var type = implementation; type is not null; type = type.BaseType)
        {
            var own = type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly);
            if (Array.Find(own, m => m.Name == name && m.IsVirtual && m.GetBaseDefinition().DeclaringType == contract) is { } found)
            {
                return found;
            }
        }

        throw CreateUnknownException(implementation);
    }

    private static InvalidOperationException CreateUnknownException(Type type) => new(
        $"The [Authorize] attributes of {type} can't be read. In a trimmed application, build the class's project with this version of "
        + "RpcNet, or keep the class with [DynamicDependency(DynamicallyAccessedMemberTypes.All, typeof(…))].");
}
