using System.Diagnostics.Metrics;

namespace ClusterTutorial.Play;

/// <summary>Reads from RpcNet's metrics whether the open connections use QUIC or TCP.</summary>
internal static class ConnectionProtocols
{
    /// <returns>"QUIC", or "TCP" with a hint at the reason: one entry for each kind of connection.</returns>
    public static SortedSet<string> Describe()
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Name == "rpcnet.client.connections")
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((_, count, tags, _) =>
        {
            if (count > 0)
            {
                found.Add(Describe(new Dictionary<string, object?>(tags.ToArray())));
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return found;
    }

    private static string Describe(Dictionary<string, object?> tags)
    {
        if (tags["network.transport"] is not "tcp")
        {
            return $"{tags["network.transport"]}".ToUpperInvariant();
        }

        if (tags.TryGetValue("rpcnet.quic.failure", out var failure))
        {
            return $"TCP, because QUIC didn't connect ({failure})";
        }

        return "TCP. To use QUIC, see docs/operate/quic.md.";
    }
}
