namespace RpcNet.Diagnostics;

/// <summary>Ambient baggage that a library keeps apart from the current activity, as OpenTelemetry does. Used concurrently.</summary>
internal interface IBaggageStore
{
    /// <summary>Returns the baggage to send with a call. Doesn't allocate if there's none.</summary>
    IReadOnlyDictionary<string, string>? Read();

    /// <summary>Gives a handler the baggage of its call. Returns false if the store is turned off.</summary>
    bool TryWrite(IEnumerable<KeyValuePair<string, string>> entries);
}
