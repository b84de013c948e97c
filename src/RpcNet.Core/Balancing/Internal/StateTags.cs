namespace RpcNet.Balancing;

/// <summary>The tags with which a server tells balancers that it takes no calls.</summary>
internal static class StateTags
{
    public const string Draining = "draining";
    public const string Starting = "starting";

    /// <summary>Lists a member's failing health checks. The prefix keeps it apart from an application's own tags.</summary>
    public const string Unhealthy = "rpcnet.unhealthy";

    /// <summary>The value of <see cref="Starting"/> of a server that makes callers wait, so that it's safe to call.</summary>
    public const string HoldsCalls = "host";

    public static bool IsSet(IReadOnlyDictionary<string, string> tags, string key) =>
        tags.TryGetValue(key, out var value) && !string.Equals(value, "false", StringComparison.OrdinalIgnoreCase);
}
