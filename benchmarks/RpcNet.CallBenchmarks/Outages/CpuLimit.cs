namespace RpcNet.CallBenchmarks.Outages;

/// <summary>A control group of version 1 or 2 that limits the processor time of its processes. Needs root.</summary>
internal sealed class CpuLimit : IDisposable
{
    private const string Root = "/sys/fs/cgroup";

    // The default period of the kernel and of Kubernetes.
    private const int PeriodMicroseconds = 100_000;

    private readonly string _folder;

    private CpuLimit(string folder) => _folder = folder;

    /// <summary>The words before a command that runs in this group.</summary>
    public string[] Enter => ["sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", Path.Combine(_folder, "cgroup.procs")];

    /// <param name="processors">The limit, such as 0.1.</param>
    /// <exception cref="IOException">The group can't be created.</exception>
    public static CpuLimit Create(double processors)
    {
        var quota = (int)(processors * PeriodMicroseconds);
        var (parent, file, value) = File.Exists($"{Root}/cgroup.controllers")
            ? (Root, "cpu.max", $"{quota} {PeriodMicroseconds}")
            : ($"{Root}/cpu", "cpu.cfs_quota_us", $"{quota}");
        var limit = new CpuLimit(Path.Combine(parent, $"rpcnet-benchmark-{Guid.NewGuid():N}"));
        try
        {
            Directory.CreateDirectory(limit._folder);

            // Only the kernel's own file may be opened. An ordinary file of that name would limit nothing.
            using var writer = new StreamWriter(File.Open(Path.Combine(limit._folder, file), FileMode.Open));
            writer.Write(value);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            limit.Dispose();
            throw new IOException($"Limiting a server needs root and the cpu controller in {parent}: {e.Message}", e);
        }

        return limit;
    }

    /// <summary>Removes the group. Its processes must have ended.</summary>
    public void Dispose()
    {
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder);
        }
    }
}
