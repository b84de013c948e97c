using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace RpcNet.SmallContainer;

/// <summary>What has happened to the memory of this process.</summary>
internal static class MemoryReport
{
    private static int s_outOfMemory;

    public static void Start() => AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
    {
        if (thrown.Exception is OutOfMemoryException)
        {
            Interlocked.Increment(ref s_outOfMemory);
        }
    };

    public static string Create()
    {
        long used = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "rpcnet.memory.usage")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => used = value);
        listener.Start();
        listener.RecordObservableInstruments();
        using var process = Process.GetCurrentProcess();
        return $"outOfMemory={s_outOfMemory} peakMiB={process.PeakWorkingSet64 >> 20} usedMiB={used >> 20}";
    }
}
