using OpenTelemetry;
using OpenTelemetry.Context.Propagation;
using RpcNet.Diagnostics;

namespace RpcNet.OpenTelemetry;

/// <summary>Lets calls carry <see cref="Baggage.Current"/>, unless the application's propagator leaves baggage out.</summary>
internal sealed class BaggageStore : IBaggageStore
{
    private static bool IsPropagated => Propagators.DefaultTextMapPropagator.Fields?.Contains("baggage") == true;

    public IReadOnlyDictionary<string, string>? Read() => Baggage.Current is { Count: > 0 } baggage && IsPropagated ? baggage.GetBaggage() : null;

    public bool TryWrite(IEnumerable<KeyValuePair<string, string>> entries)
    {
        if (!IsPropagated)
        {
            return false;
        }

        Baggage.Current = Baggage.Create(new Dictionary<string, string>(entries));
        return true;
    }
}
