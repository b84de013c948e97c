using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;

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

    public static MemoryUse Create()
    {
        Dictionary<string, int> mebibytes = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("rpcnet.memory.", StringComparison.Ordinal))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => mebibytes[instrument.Name] = (int)(value >> 20));
        listener.Start();
        listener.RecordObservableInstruments();
        using var process = Process.GetCurrentProcess();
        return new MemoryUse(
            s_outOfMemory,
            PeakMiB: (int)(process.PeakWorkingSet64 >> 20),
            ReadFileMiB(),
            mebibytes.GetValueOrDefault("rpcnet.memory.usage"),
            mebibytes.GetValueOrDefault("rpcnet.memory.limit"));
    }

    private static int ReadFileMiB()
    {
        if (!OperatingSystem.IsLinux())
        {
            return 0;
        }

        // Such as "RssFile:   62404 kB".
        var line = File.ReadLines("/proc/self/status").First(static line => line.StartsWith("RssFile:", StringComparison.Ordinal));
        return int.Parse(line.AsSpan()["RssFile:".Length..^"kB".Length], CultureInfo.InvariantCulture) >> 10;
    }
}
