using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Server.Internal;
using MethodAttributes = RpcNet.Hosting.Authorization.MethodAttributes;

namespace RpcNet.Hosting.Server;

/// <summary>Gives the methods of one server the slots that settings and attributes state.</summary>
internal sealed class StatedLimits(ServerRegistration registration, RpcNetServerOptions options, IServiceProvider services)
{
    /// <summary>By the pattern or the member that states the limit.</summary>
    private readonly Dictionary<object, SlotQueue> _queues = [];
    private readonly Dictionary<ServedObject, Type> _classes = [];

    /// <exception cref="RpcNetStartupException">An attribute has a value that is out of range.</exception>
    public void Apply(IEnumerable<ServerMethod> methods)
    {
        foreach (var method in methods.Where(static m => !m.IsBuiltIn))
        {
            var code = registration.Members.GetValueOrDefault(method.Descriptor.FullName);
            var sources = services.GetServices<SlotSource>().Where(s => s.Contract == (code as ServedObject)?.Contract).ToList();
            var queue = FromSettings(method.Descriptor) ?? FromAttributes(method.Descriptor, code);
            if (queue is not null || sources.Count > 0)
            {
                method.Load.Slots = sources.Sum(static s => s.Slots) + (queue?.Slots ?? 0);
                method.FindSlots = context => sources.FirstOrDefault()?.Find(context) ?? queue;
            }
        }
    }

    private SlotQueue? FromSettings(RpcMethod method) =>
        MethodPatterns.Find(options.ConcurrencyLimits.Keys, method.FullName, isBuiltIn: false) is [.., var pattern]
            ? Share(pattern, pattern, options.ConcurrencyLimits[pattern].MaxCalls!.Value, options.ConcurrencyLimits[pattern].MaxWaiting)
            : null;

    private SlotQueue? FromAttributes(RpcMethod method, ServedCode? code)
    {
        MemberInfo[] members = code switch
        {
            ServedDelegate served => [served.Handler.Method],
            ServedObject served => MethodAttributes.FindMembers(served.Contract, method, FindClass(served)),
            _ => [],
        };
        var member = Array.Find(members, static m => m.GetCustomAttribute<RpcConcurrencyLimitAttribute>() is not null);
        var name = member is Type ? method.ServiceName : method.FullName;
        return member?.GetCustomAttribute<RpcConcurrencyLimitAttribute>() switch
        {
            null => null,
            { MaxCalls: >= 1, MaxWaiting: >= 0 } limit => Share(member, name, limit.MaxCalls, limit.MaxWaiting),
            _ => throw new RpcNetStartupException(
                $"[RpcConcurrencyLimit] of {name}: MaxCalls must be at least 1, and MaxWaiting at least 0."),
        };
    }

    /// <summary>A factory doesn't name its class, but the application may have only one.</summary>
    private Type FindClass(ServedObject served)
    {
        if (!_classes.TryGetValue(served, out var found))
        {
            var descriptor = served.FindDescriptor();
            var all = Implementations.Find(served.Contract, services.GetRequiredService<RpcNetRegistration>().Services).Classes;
            found = descriptor?.ImplementationType ?? descriptor?.ImplementationInstance?.GetType()
                ?? (all is [var only] ? only : served.Declared);
            _classes[served] = found;
        }

        return found;
    }

    private SlotQueue Share(object owner, string name, int slots, int maxWaiting) =>
        _queues.GetValueOrDefault(owner) ?? (_queues[owner] = new SlotQueue(name, slots, maxWaiting));
}
