using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using RpcNet.Diagnostics;

namespace RpcNet.Server.Internal;

/// <summary>Metrics of the load of the application's methods, read when a listener asks for them.</summary>
internal static class LoadMetrics
{
    // Nobody disposes a server, so this table must not keep it alive.
    private static readonly ConditionalWeakTable<ServerGate, IEnumerable<ServerMethod>> s_servers = [];

    static LoadMetrics()
    {
        Create("calls", "{call}", "Calls of a method in flight.", static load => load.InFlight);
        Create("waiting", "{call}", "Calls that wait for a slot.", static load => load.Waiting);
        Create("slots", "{slot}", "The stated limit of a method.", static load => load.Slots);
        Create("overloaded", "{server}", "1 while a method is overloaded.", static load => load.IsOverloaded ? 1 : 0);
    }

    /// <summary>Measures a server until it has drained.</summary>
    public static void Add(ServerGate server, IEnumerable<ServerMethod> methods) => s_servers.Add(server, methods);

    private static void Create(string name, string unit, string description, Func<MethodLoad, int?> read) =>
        RpcTelemetry.Meter.CreateObservableUpDownCounter($"rpcnet.server.method.{name}", () => Measure(read), unit, description);

    private static IEnumerable<Measurement<int>> Measure(Func<MethodLoad, int?> read) => s_servers
        .Where(static s => !s.Key.DrainsOwnHost || s.Key.CallsInFlight > 0)
        .SelectMany(static s => s.Value)
        .Where(m => !m.IsBuiltIn && read(m.Load) is not null)
        .GroupBy(static m => m.Descriptor.FullName, m => read(m.Load) ?? 0)
        .Select(static g => new Measurement<int>(g.Sum(), new KeyValuePair<string, object?>("rpc.method", g.Key)));
}
