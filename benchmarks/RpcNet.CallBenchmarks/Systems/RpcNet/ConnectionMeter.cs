using System.Diagnostics.Metrics;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>Reads RpcNet's metric of this process's open client connections.</summary>
internal static class ConnectionMeter
{
    /// <summary>Returns the protocols in use, such as "quic" or "quic+tcp".</summary>
    public static string FindProtocols()
    {
        SortedSet<string> protocols = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "rpcnet.client.connections")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => Add(count, tags));
        listener.SetMeasurementEventCallback<int>((_, count, tags, _) => Add(count, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        return string.Join('+', protocols);

        void Add(long count, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            foreach (var (key, value) in tags)
            {
                if (count > 0 && key == "network.transport")
                {
                    protocols.Add($"{value}");
                }
            }
        }
    }
}
