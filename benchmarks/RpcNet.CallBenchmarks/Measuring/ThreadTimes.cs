using System.Globalization;

namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>The processor time of a Linux process and its threads. It's read from outside, so it works with any build.</summary>
/// <param name="ProcessSeconds">The time of all threads, including threads that have ended.</param>
/// <param name="Threads">The running threads, by their folders in /proc.</param>
internal sealed record ThreadTimes(double ProcessSeconds, Dictionary<string, (string Name, double Seconds)> Threads)
{
    // From proc_pid_stat(5). Fields are counted from the one after the program's name.
    private const int UserTimeField = 11;
    private const int KernelTimeField = 12;
    private const double TicksPerSecond = 100;

    public static ThreadTimes Read(int processId)
    {
        try
        {
            var fields = File.ReadAllText($"/proc/{processId}/stat").Split(") ")[^1].Split(' ');
            var ticks = Parse(fields[UserTimeField]) + Parse(fields[KernelTimeField]);
            return new(ticks / TicksPerSecond, ReadThreads(processId));
        }
        catch (IOException)
        {
            // The process has ended. The next command to it reports why.
            return new(0, []);
        }
    }

    private static Dictionary<string, (string Name, double Seconds)> ReadThreads(int processId)
    {
        Dictionary<string, (string Name, double Seconds)> threads = [];
        foreach (var folder in Directory.GetDirectories($"/proc/{processId}/task"))
        {
            try
            {
                var nanoseconds = Parse(File.ReadAllText($"{folder}/schedstat").Split(' ')[0]);
                threads[folder] = (File.ReadAllText($"{folder}/comm").Trim(), nanoseconds / 1e9);
            }
            catch (IOException)
            {
                // The thread has just ended.
            }
        }

        return threads;
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
