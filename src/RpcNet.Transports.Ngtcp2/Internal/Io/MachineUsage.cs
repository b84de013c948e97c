using System.Globalization;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>How the machine's processors have spent their time so far.</summary>
/// <param name="Processors">The machine's processors, including those that this process may not use.</param>
/// <param name="Idle">The idle time of all processors together.</param>
/// <param name="Own">The processor time of this process.</param>
internal readonly record struct MachineUsage(int Processors, TimeSpan Idle, TimeSpan Own)
{
    /// <summary>Returns null if the system doesn't tell.</summary>
    public static MachineUsage? Read()
    {
        try
        {
            return Parse(File.ReadAllText("/proc/uptime")) is { } idle
                ? new MachineUsage((int)LibC.SysConf(LibC.ProcessorsOnline), idle, Environment.CpuUsage.TotalTime)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Returns the idle time from the text of proc_uptime(5). A sandbox that hides it says 0.</summary>
    public static TimeSpan? Parse(string uptime)
    {
        if (uptime.Split(' ') is [_, var text] && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds)
            && seconds > 0 && seconds < TimeSpan.MaxValue.TotalSeconds / 2)
        {
            return TimeSpan.FromSeconds(seconds);
        }

        return null;
    }
}
