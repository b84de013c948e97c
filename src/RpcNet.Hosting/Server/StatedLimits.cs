using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Queues;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Server;

/// <summary>Gives the methods of one server the slots that settings and attributes state.</summary>
internal sealed class StatedLimits(ServerRegistration registration, IReadOnlyList<ServerMethod> methods, IServiceProvider services)
{
    private readonly MethodLimits _limits = new(static message => new RpcNetStartupException(message));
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
                ServedObject served => new ServedAttributes(served, method.Descriptor).FindMembers(),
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
}
