using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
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
    private readonly Dictionary<ServedObject, (List<Type> Serving, List<Type> Possible)> _classes = [];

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

    private static bool HasLimit(MemberInfo member) => Attribute.IsDefined(member, typeof(RpcConcurrencyLimitAttribute));

    /// <summary>A class whose dependencies are missing mustn't stop a server that doesn't use it.</summary>
    private static bool IsTrueIfReadable(Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (Exception e) when (e is IOException or TypeLoadException)
        {
            return false;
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
            ServedObject served => FindMembers(served, method),
            _ => [],
        };
        var member = Array.Find(members, HasLimit);
        var name = member is Type ? method.ServiceName : method.FullName;
        return member?.GetCustomAttribute<RpcConcurrencyLimitAttribute>() switch
        {
            null => null,
            { MaxCalls: >= 1, MaxWaiting: >= 0 } limit => Share(member, name, limit.MaxCalls, limit.MaxWaiting),
            _ => throw new RpcNetStartupException(
                $"[RpcConcurrencyLimit] of {name}: MaxCalls must be at least 1, and MaxWaiting at least 0."),
        };
    }

    /// <summary>Returns the members whose limits apply, the most specific first, and warns of other limits.</summary>
    private MemberInfo[] FindMembers(ServedObject served, RpcMethod method)
    {
        if (!_classes.TryGetValue(served, out var classes))
        {
            classes = FindClasses(served);
            _classes[served] = classes;
        }

        var members = classes.Serving.SelectMany(t => Read(t).Index()).OrderBy(static m => m.Index)
            .Select(static m => m.Item).ToArray();
        foreach (var type in classes.Possible.Where(t => IsTrueIfReadable(() => Read(t).Except(members).Any(HasLimit))))
        {
            var logger = SafeLogger.Create<StatedLimits>(services.GetService<ILoggerFactory>());
            HostingLog.LimitIgnored(logger, type.Name, method.FullName);
        }

        return members;

        MemberInfo[] Read(Type type) => MethodAttributes.FindMembers(served.Contract, method, type);
    }

    /// <summary>A factory or a decorator doesn't name the class that does the work, but there may be only one.</summary>
    private (List<Type> Serving, List<Type> Possible) FindClasses(ServedObject served)
    {
        var descriptor = served.FindDescriptor();
        var named = descriptor?.ImplementationType ?? descriptor?.ImplementationInstance?.GetType();
        var inner = new InnerServices(served.Contract);
        var known = named ?? (served.Declared.IsSealed ? served.Declared : null);
        if (known is not null && !IsDecorator(known))
        {
            return ([known], []);
        }

        var registrations = services.GetRequiredService<RpcNetRegistration>().Services;
        var all = Implementations.Find(served.Contract, registrations).Classes;
        var working = all.Count == 1 ? all : all.FindAll(t => IsTrueIfReadable(() => !IsDecorator(t)));
        if (known is null)
        {
            return (working.Count == 1 ? working : [served.Declared], all);
        }

        // A class that the container doesn't have may be that of a remote server, to which the known class forwards.
        var registered = working.Intersect(Implementations.Registered(registrations)).ToList();
        return (registered is [var only] ? [known, only] : [known], all);

        bool IsDecorator(Type type) => inner.FindFields(type, inWrappers: true).Length > 0;
    }

    private SlotQueue Share(object owner, string name, int slots, int maxWaiting) =>
        _queues.GetValueOrDefault(owner) ?? (_queues[owner] = new SlotQueue(name, slots, maxWaiting));
}
