using System.Collections;
using System.Globalization;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>How the processors on which this process can run have spent their time so far.</summary>
/// <param name="Processors">Their number. A container's quota doesn't lower it.</param>
/// <param name="Idle">Their idle time together.</param>
/// <param name="Own">The processor time of this process.</param>
internal readonly record struct MachineUsage(int Processors, TimeSpan Idle, TimeSpan Own)
{
    // USER_HZ on x64 and Arm64.
    private const double TicksPerSecond = 100;

    // The most that a kernel is built for.
    private const int MaxProcessors = 8192;

    /// <summary>Returns null if the system doesn't tell.</summary>
    public static MachineUsage? Read()
    {
        try
        {
            return Parse(File.ReadLines("/proc/stat"), ReadAffinity(), Environment.CpuUsage.TotalTime);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Reads the lines of proc_stat(5). Returns null if they have no idle time, as in a sandbox that hides it.</summary>
    public static MachineUsage? Parse(IEnumerable<string> lines, HashSet<int> affinity, TimeSpan own)
    {
        List<(int Number, double IdleTicks)> processors = [];
        foreach (var line in lines.TakeWhile(static line => line.StartsWith("cpu", StringComparison.Ordinal)))
        {
            if (line["cpu".Length..].Split(' ') is [var first, _, _, _, var fifth, var sixth, ..]
                && int.TryParse(first, CultureInfo.InvariantCulture, out var number)
                && ulong.TryParse(fifth, CultureInfo.InvariantCulture, out var idle)
                && ulong.TryParse(sixth, CultureInfo.InvariantCulture, out var waitingForDisk))
            {
                processors.Add((number, (double)idle + waitingForDisk));
            }
        }

        // LXC lists only the container's processors, and numbers them from 0.
        if (processors.Count > affinity.Count)
        {
            processors.RemoveAll(processor => !affinity.Contains(processor.Number));
        }

        var seconds = processors.Sum(static processor => processor.IdleTicks) / TicksPerSecond;
        if (seconds == 0 || seconds > TimeSpan.MaxValue.TotalSeconds / 2)
        {
            return null;
        }

        return new MachineUsage(processors.Count, TimeSpan.FromSeconds(seconds), own);
    }

    private static unsafe HashSet<int> ReadAffinity()
    {
        var mask = new byte[MaxProcessors / 8];
        fixed (byte* bytes = mask)
        {
            _ = LibC.GetAffinity(0, (nuint)mask.Length, bytes);
        }

        var bits = new BitArray(mask);
        return [.. Enumerable.Range(0, bits.Length).Where(bits.Get)];
    }
}
