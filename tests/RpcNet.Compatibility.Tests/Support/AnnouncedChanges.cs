namespace RpcNet.Compatibility.Tests.Support;

/// <summary>The differences from the release that are meant. Each counts only while the changelog has its name.</summary>
public static class AnnouncedChanges
{
    private static readonly Dictionary<string, string> NamesByDifference = new()
    {
        ["1114 has the property MaxForwarded"] = "MaxForwarded",
        ["rpc.client.call.duration has the tag server.port"] = "server.port",
        ["RpcNet.Transports.Ngtcp2.Ngtcp2TransportOptions.IoThreads = 1"] = "IoThreads",
        ["RpcNet.Hosting.RpcNetTransportOptions.IoThreads = 1"] = "IoThreads",
        ["RpcNet:Transport:IoThreads: default was 1 and is 0"] = "IoThreads",
        ["RpcNet.Hosting.RpcNetConcurrencyLimitOptions.MaxWaiting = 1000"] = "MaxWaiting",
        ["RpcNet:Server:ConcurrencyLimits:*:MaxWaiting: default was 1000 and is absent"] = "MaxWaiting",
        ["RpcNet.Cluster.ClusterOptions.StaticQuorum = 1"] = "StaticQuorum",
        ["RpcNet:Cluster:StaticQuorum: default was 1 and is absent"] = "StaticQuorum",
        ["RpcNet.Hosting.RpcNetServerOptions.FollowHealthChecks = False"] = "Server:FollowHealthChecks",
        ["RpcNet:Server:FollowHealthChecks: default was false and is true"] = "Server:FollowHealthChecks",
        ["RpcNet:Clients:*:UseScopeContext is gone"] = "UseScopeContext",
        ["RpcNet.Hosting.RpcNetServerOptions.DrainTimeout = 00:00:10"] = "Server:DrainTimeout",
        ["RpcNet:Server:DrainTimeout: default was \"00:00:10\" and is absent"] = "Server:DrainTimeout",
    };

    /// <summary>Every fact about a log event begins with its id.</summary>
    private static readonly Dictionary<string, string> RemovedEvents = new()
    {
        ["1021"] = "LogManyChannels",
        ["2031"] = "MemberInferred",
        ["2033"] = "SettingsIgnored",
        ["2036"] = "LimitIgnored",
        ["2052"] = "AllowedTagsEmptied",
        ["2106"] = "SchemeUnused",
        ["2107"] = "RulesHidden",
        ["2108"] = "HandlerUnused",
        ["2109"] = "CertificateSuffices",
        ["2110"] = "RulesAdopted",
        ["4047"] = "KeyIgnored",
    };

    private static readonly string Changelog = File.ReadAllText(Path.Combine(Repository.Root, "CHANGELOG.md"));

    public static List<string> WithoutAnnounced(this IEnumerable<string> differences) =>
        [.. differences.Where(static d => FindName(d) is not { } name || !Changelog.Contains($"`{name}`"))];

    private static string? FindName(string difference)
    {
        if (difference.StartsWith("top --once --json ", StringComparison.Ordinal) && difference.Contains("$.samples", StringComparison.Ordinal))
        {
            return "samples";
        }

        return NamesByDifference.GetValueOrDefault(difference) ?? RemovedEvents.GetValueOrDefault(difference.Split(' ')[0]);
    }
}
