using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Queues;
using RpcNet.Server.Internal;
using MethodAttributes = RpcNet.Hosting.Authorization.MethodAttributes;

namespace RpcNet.Hosting.Server;

/// <summary>Gives the methods of one server the slots that settings and attributes state.</summary>
internal sealed class StatedLimits(ServerRegistration registration, IReadOnlyList<ServerMethod> methods, IServiceProvider services)
{
    private readonly MethodLimits _limits = new(static message => new RpcNetStartupException(message));
    private readonly Dictionary<ServedObject, (List<Type> Serving, List<Type> Possible)> _classes = [];
    private readonly Dictionary<ServerMethod, SlotQueue?> _ofAttributes = [];
    private readonly Dictionary<string, SlotQueue> _ofSettings = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gives methods the queues that their services have themselves.</summary>
    public void AddOwnSlots()
    {
        foreach (var method in methods)
        {
            var contract = (FindCode(method) as ServedObject)?.Contract;
            var sources = services.GetServices<SlotSource>().Where(s => s.Contract == contract).ToList();
            if (sources is [var source, ..])
            {
                method.Load.OwnSlots = sources.Sum(static s => s.Slots);
                method.FindOwnSlots = source.Find;
            }
        }
    }

    /// <summary>Reads the attributes that these settings don't replace, and changes no limit.</summary>
    /// <exception cref="RpcNetStartupException">An attribute has a value that is out of range.</exception>
    public void Prepare(RpcNetServerOptions options)
    {
        foreach (var method in methods.Where(m => FindKey(options, m) is null && !_ofAttributes.ContainsKey(m)))
        {
            _ofAttributes[method] = _limits.FindQueue(method, FindCode(method) switch
            {
                ServedDelegate served => [served.Handler.Method],
                ServedObject served => FindMembers(served, method.Descriptor),
                _ => [],
            });
        }
    }

    /// <summary>Sets the limits, at the start or while calls run. Follows <see cref="Prepare"/>.</summary>
    public void Apply(RpcNetServerOptions options)
    {
        var now = services.GetClock().GetElapsedTime(0);
        foreach (var (key, limit) in options.ConcurrencyLimits)
        {
            var maxWaiting = limit.MaxWaiting ?? MethodLimits.DefaultMaxWaiting;

            // A key can be spelled like the name of an attribute's queue.
            _ofSettings.TryAdd(key, new SlotQueue(key, limit.MaxCalls!.Value, maxWaiting) { Id = ~SlotSettings.HashOf(key) });
            lock (_ofSettings[key].Gate)
            {
                _ofSettings[key].Restate(limit.MaxCalls.Value, maxWaiting, now, limitsClients: limit.MaxWaiting is not null);
            }
        }

        foreach (var method in methods)
        {
            method.Load.Limit.MoveTo(FindKey(options, method) is { } key ? _ofSettings[key] : _ofAttributes[method], now);
        }
    }

    private static string? FindKey(RpcNetServerOptions options, ServerMethod method) =>
        MethodPatterns.Find(options.ConcurrencyLimits.Keys, method.Descriptor.FullName, isBuiltIn: false).LastOrDefault();

    private ServedCode? FindCode(ServerMethod method) => registration.Members.GetValueOrDefault(method.Descriptor.FullName);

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
