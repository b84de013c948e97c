namespace RpcNet.SmallContainer;

/// <summary>A server, and loads that run at the same time. Each load has its own client process.</summary>
/// <param name="ContainerMiB">The memory of the server.</param>
public sealed record Workload(int ContainerMiB, params Load[] Loads)
{
    public string Engine { get; init; } = "Auto";

    /// <summary>The server's own data.</summary>
    public int CacheMiB { get; init; }

    /// <summary>Whether the processes in containers use server GC, as web projects do by default.</summary>
    public bool HasServerGC { get; init; }

    public bool HasBudget { get; init; } = true;

    /// <summary>From this second on, all receivers stand still for <see cref="StallSeconds"/>.</summary>
    public double StallAt { get; init; }

    public double StallSeconds { get; init; }
}

/// <param name="Kind">One of the kinds in Calls.cs.</param>
/// <param name="Bytes">The size of each call's data.</param>
public sealed record Load(string Kind, int Calls, int Bytes)
{
    public int Clients { get; init; } = 1;

    public int ItemBytes { get; init; } = 64 << 10;

    /// <summary>How long each receiver waits before it reads on or answers.</summary>
    public double WaitSeconds { get; init; }

    public double StartAt { get; init; }

    /// <summary>Zero starts all calls at once.</summary>
    public int PerSecond { get; init; }

    public double DeadlineSeconds { get; init; } = 120;

    /// <summary>This and <see cref="Megabits"/> need QUIC.</summary>
    public int RoundTripMilliseconds { get; init; }

    public int Megabits { get; init; }

    /// <summary>Whether each call has its own data, and passes a filter that reads it.</summary>
    public bool HasFilter { get; init; }

    /// <summary>Whether the client has a container like the server's.</summary>
    public bool IsInContainer { get; init; }
}

/// <param name="Outcomes">The number of calls for each outcome of Calls.cs.</param>
public sealed record LoadResult(Dictionary<string, int> Outcomes, double Seconds, MemoryUse Client);

/// <param name="Server">Null if the server has died.</param>
/// <param name="Light">The outcomes of another client, which makes one small call after the other.</param>
public sealed record WorkloadResult(MemoryUse? Server, Dictionary<string, int> Light, LoadResult[] Loads);

/// <param name="PeakMiB">The largest working set.</param>
/// <param name="FileMiB">The pages of files in the working set. A full container drops those, and reads them again.</param>
public sealed record MemoryUse(int OutOfMemory, int PeakMiB, int FileMiB, int UsedMiB, int LimitMiB);
