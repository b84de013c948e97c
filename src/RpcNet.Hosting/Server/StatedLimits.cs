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
    private readonly MethodLimits _limits = new(static message => new RpcNetStartupException(message));
    private readonly Dictionary<ServedObject, (List<Type> Serving, List<Type> Possible)> _classes = [];

    /// <exception cref="RpcNetStartupException">An attribute has a value that is out of range.</exception>
    public void Apply(IEnumerable<ServerMethod> methods)
    {
        foreach (var method in methods.Where(static m => !m.IsBuiltIn))
        {
            var code = registration.Members.GetValueOrDefault(method.Descriptor.FullName);
            if (MethodPatterns.Find(options.ConcurrencyLimits.Keys, method.Descriptor.FullName, isBuiltIn: false) is [.., var key])
            {
                var limit = options.ConcurrencyLimits[key];
                _limits.Apply(method, key, new SlotQueue(key, limit.MaxCalls!.Value, limit.MaxWaiting));
            }
            else
            {
                _limits.Apply(method, code switch
                {
                    ServedDelegate served => [served.Handler.Method],
                    ServedObject served => FindMembers(served, method.Descriptor),
                    _ => [],
                });
            }

            var sources = services.GetServices<SlotSource>().Where(s => s.Contract == (code as ServedObject)?.Contract).ToList();
            if (sources is [var source, ..])
            {
                var stated = method.FindSlots;
                method.Load.Slots = sources.Sum(static s => s.Slots) + (method.Load.Slots ?? 0);
                method.FindSlots = context => source.Find(context) ?? stated?.Invoke(context);
            }
        }
    }

    /// <summary>A class whose dependencies are missing mustn't stop a server that doesn't use it.</summary>
    private static bool IsTrueIfReadable(Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (Exception e) when (e is IOException or TypeLoadException or InvalidOperationException)
        {
            return false;
        }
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
        foreach (var type in classes.Possible.Where(t => IsTrueIfReadable(() => Read(t).Except(members).Any(MethodLimits.HasLimit))))
        {
            var logger = SafeLogger.Create<StatedLimits>(services.GetService<ILoggerFactory>());
            HostingLog.LimitIgnored(logger, type.Name, method.FullName);
        }

        return members;

        MemberInfo[] Read(Type type) => served.Contract.IsInterface
            ? ContractMethods.FindMembers(served.Contract, method, type)
            : [MethodAttributes.FindOverride(served.Contract, method.Name, type), type];
    }

    /// <summary>A factory or a decorator doesn't name the class that does the work, but there may be only one.</summary>
    private (List<Type> Serving, List<Type> Possible) FindClasses(ServedObject served)
    {
        var inner = new InnerServices(served.Contract);
        var known = served.FindClass();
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
}
