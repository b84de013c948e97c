using RpcNet.Cluster;
using RpcNet.Resolvers;

namespace RpcNet.Hosting.Configuration;

/// <summary>Makes a target of a client's Address, Director and Cluster:Tags, with the meaning that they had in 0.1.</summary>
internal static class FormerTargets
{
    /// <returns>The target; null if nothing says what to call.</returns>
    public static string? Compose(TargetParts parts, RpcNetOptions process, bool isMember)
    {
        var hasTags = !string.IsNullOrEmpty(parts.Tags);
        var director = parts.Director is { Length: > 0 } own ? own : hasTags && isMember ? null : process.DefaultDirector;
        parts.SharedDirector = string.IsNullOrEmpty(parts.Address) && string.IsNullOrEmpty(parts.Director) && director is { Length: > 0 } ? director : null;
        return parts.Address is { Length: > 0 } address ? address
            : director is { Length: > 0 } ? $"{TargetText.Director}:{director}{(hasTags ? "?" : "")}{parts.Tags}"
            : hasTags ? $"{TargetText.Cluster}:{TargetParts.AmongWorkers(parts.Tags, hasFilter: process.Cluster.WorkerFilter is not null)}"
            : null;
    }

    /// <returns>Why the parts don't go together; null if they do.</returns>
    public static string? FindContradiction(TargetParts parts)
    {
        var hasWorkers = !string.IsNullOrEmpty(parts.Director) || !string.IsNullOrEmpty(parts.Tags);
        var hasAddress = !string.IsNullOrEmpty(parts.Address) && parts.Address != parts.Whole;
        return !string.IsNullOrEmpty(parts.Whole) && (hasWorkers || hasAddress) ? "Target is set together with Address, Director or Cluster:Tags, which it replaces. Keep only Target."
            : hasWorkers && hasAddress ? "Address is set together with Director or Cluster:Tags. Set one target, best as Target."
            : null;
    }
}
