using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace RpcNet.Diagnostics;

/// <summary>Moves baggage between a call and the ambient context: the current activity, and OpenTelemetry's own store.</summary>
internal static class CallBaggage
{
    /// <summary>The property of a server's activity with the entries that both the activity and the store were given.</summary>
    private const string ReceivedProperty = "RpcNet.Baggage";

    /// <summary>Null unless the process uses OpenTelemetry's tracing.</summary>
    public static IBaggageStore? Store { get; set; }

    /// <summary>Returns the entries to send; null if there are none. Where both places have a key, the store's value counts.</summary>
    public static OrderedDictionary<string, string>? Collect(Activity? activity)
    {
        var stored = Store?.Read();
        var hasOwn = activity is not null && activity.Baggage.Any() && IsPropagated(activity);
        return hasOwn || stored is not null ? Merge(hasOwn ? activity : null, stored) : null;
    }

    /// <summary>Makes a call's baggage that of its handler.</summary>
    public static void Restore(Activity? activity, string text)
    {
        var entries = BaggageText.Read(text);

        // An activity lists its newest entry first.
        foreach (var (key, value) in entries.Reverse())
        {
            activity?.AddBaggage(key, value);
        }

        if (Store?.TryWrite(entries) == true)
        {
            activity?.SetCustomProperty(ReceivedProperty, entries);
        }
    }

    private static OrderedDictionary<string, string> Merge(Activity? activity, IReadOnlyDictionary<string, string>? stored)
    {
        var entries = new OrderedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in activity?.Baggage ?? [])
        {
            entries.TryAdd(key, value ?? "");
        }

        // A handler has each received entry in both places. A change or a removal in one of them is enough.
        var received = FindReceived(activity);
        foreach (var key in received?.Keys.Where(k => stored?.ContainsKey(k) != true && entries.GetValueOrDefault(k) == received[k]) ?? [])
        {
            entries.Remove(key);
        }

        foreach (var (key, value) in stored?.Where(e => received?.GetValueOrDefault(e.Key) != e.Value) ?? [])
        {
            entries[key] = value;
        }

        return entries;
    }

    private static OrderedDictionary<string, string>? FindReceived(Activity? activity)
    {
        for (; activity is not null; activity = activity.Parent)
        {
            if (activity.GetCustomProperty(ReceivedProperty) is OrderedDictionary<string, string> received)
            {
                return received;
            }
        }

        return null;
    }

    /// <summary>Whether HttpClient would send the activity's baggage. Applications turn that off with another propagator.</summary>
    private static bool IsPropagated(Activity activity)
    {
        var isSent = new StrongBox<bool>();
        DistributedContextPropagator.Current.Inject(
            activity, isSent, static (carrier, name, _) => ((StrongBox<bool>)carrier!).Value |= name is "baggage" or "Correlation-Context");
        return isSent.Value;
    }
}
