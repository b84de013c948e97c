using System.Reflection;

namespace RpcNet.Server.Internal;

/// <summary>Turns the attributes of one server into slots, with or without a host.</summary>
internal sealed class MethodLimits(Func<string, Exception> createError)
{
    /// <summary>The most calls that wait at a server unless the application sets MaxWaiting.</summary>
    public const int DefaultMaxWaiting = 1000;

    /// <summary>The default of <see cref="RpcConcurrencyLimitAttribute.MaxWaiting"/>, because an attribute can't have a nullable number.</summary>
    private const int NotSet = -1;

    /// <summary>By the member that states the limit.</summary>
    private readonly Dictionary<MemberInfo, SlotQueue> _queues = [];

    public static bool HasLimit(MemberInfo member) => Attribute.IsDefined(member, typeof(RpcConcurrencyLimitAttribute));

    /// <summary>Applies the attribute of the first member that has one.</summary>
    public void Apply(ServerMethod method, MemberInfo[] members)
    {
        if (FindQueue(method, members) is { } queue)
        {
            method.Load.Limit.MoveTo(queue, now: TimeSpan.Zero);
        }
    }

    /// <summary>Returns the queue of the first member that has an attribute. All of its methods share the queue.</summary>
    public SlotQueue? FindQueue(ServerMethod method, MemberInfo[] members)
    {
        var member = method.IsBuiltIn ? null : Array.Find(members, HasLimit);
        if (member?.GetCustomAttribute<RpcConcurrencyLimitAttribute>() is not { } limit)
        {
            return null;
        }

        var name = member is Type ? method.Descriptor.ServiceName : method.Descriptor.FullName;
        if (limit is not { MaxCalls: >= 1, MaxWaiting: >= NotSet })
        {
            throw createError($"[RpcConcurrencyLimit] of {name}: MaxCalls must be at least 1, and MaxWaiting at least 0.");
        }

        var isSet = limit.MaxWaiting != NotSet;
        _queues.TryAdd(member, new SlotQueue(name, limit.MaxCalls, isSet ? limit.MaxWaiting : DefaultMaxWaiting, limitsClients: isSet));
        return _queues[member];
    }
}
