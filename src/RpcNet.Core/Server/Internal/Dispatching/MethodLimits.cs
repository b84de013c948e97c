using System.Reflection;

namespace RpcNet.Server.Internal;

/// <summary>Turns the stated limits of one server into slots, with or without a host.</summary>
internal sealed class MethodLimits(Func<string, Exception> createError)
{
    /// <summary>By the pattern or the member that states the limit.</summary>
    private readonly Dictionary<object, SlotQueue> _queues = [];

    public static bool HasLimit(MemberInfo member) => Attribute.IsDefined(member, typeof(RpcConcurrencyLimitAttribute));

    /// <summary>Applies the attribute of the first member that has one.</summary>
    public void Apply(ServerMethod method, MemberInfo[] members)
    {
        var member = method.IsBuiltIn ? null : Array.Find(members, HasLimit);
        if (member?.GetCustomAttribute<RpcConcurrencyLimitAttribute>() is { } limit)
        {
            var name = member is Type ? method.Descriptor.ServiceName : method.Descriptor.FullName;
            Apply(method, member, limit is { MaxCalls: >= 1, MaxWaiting: >= 0 }
                ? new SlotQueue(name, limit.MaxCalls, limit.MaxWaiting)
                : throw createError($"[RpcConcurrencyLimit] of {name}: MaxCalls must be at least 1, and MaxWaiting at least 0."));
        }
    }

    /// <summary>Methods whose limit has the same owner share the first queue.</summary>
    public void Apply(ServerMethod method, object owner, SlotQueue queue)
    {
        _queues.TryAdd(owner, queue);
        var shared = _queues[owner];
        method.Load.Slots = shared.Slots;
        method.FindSlots = _ => shared;
    }
}
