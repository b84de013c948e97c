namespace RpcNet.Cluster;

/// <summary>A client's target in the parts that 0.1 had. The configuration and code may each set some of them.</summary>
internal sealed class TargetParts
{
    /// <summary>The target that was set as a whole; null if there's none.</summary>
    public string? Whole { get; set; }

    public string? Address { get; set; }

    public string? Director { get; set; }

    /// <summary>The process's director, if the target was composed of it.</summary>
    public string? SharedDirector { get; set; }

    /// <summary>Narrows the workers; unlike in a target, other members never match.</summary>
    public string Tags { get; set; } = "";

    /// <summary>Whether the target was composed of parts that name tags.</summary>
    public bool IsAmongWorkers => string.IsNullOrEmpty(Whole) && !string.IsNullOrEmpty(Tags);

    /// <summary>The default timeout of calls to workers.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>Narrows a tag expression to the workers. A registry with a filter does that itself.</summary>
    public static string AmongWorkers(string? tags, bool hasFilter) => hasFilter ? tags ?? ""
        : string.IsNullOrWhiteSpace(tags) || tags == WorkerRegistry.WorkerTags ? WorkerRegistry.WorkerTags
        : $"{WorkerRegistry.WorkerTags},{tags}";
}
