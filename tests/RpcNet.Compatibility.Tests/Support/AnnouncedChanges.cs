namespace RpcNet.Compatibility.Tests.Support;

/// <summary>The differences from the release that are meant. Each counts only while the changelog has its name.</summary>
public static class AnnouncedChanges
{
    private static readonly Dictionary<string, string> NamesByDifference = new()
    {
        ["1114 has the property MaxForwarded"] = "MaxForwarded",
        ["2033 is SettingsIgnored at Warning"] = "SettingsIgnored",
        ["2033 has the property Keys"] = "SettingsIgnored",
        ["RpcNet.Transports.Ngtcp2.Ngtcp2TransportOptions.IoThreads = 1"] = "IoThreads",
        ["RpcNet.Hosting.RpcNetTransportOptions.IoThreads = 1"] = "IoThreads",
        ["RpcNet:Transport:IoThreads: default was 1 and is 0"] = "IoThreads",
        ["RpcNet.Hosting.RpcNetConcurrencyLimitOptions.MaxWaiting = 1000"] = "MaxWaiting",
        ["RpcNet:Server:ConcurrencyLimits:*:MaxWaiting: default was 1000 and is absent"] = "MaxWaiting",
        ["RpcNet.Cluster.ClusterOptions.StaticQuorum = 1"] = "StaticQuorum",
        ["RpcNet:Cluster:StaticQuorum: default was 1 and is absent"] = "StaticQuorum",
        ["RpcNet:Clients:*:UseScopeContext is gone"] = "UseScopeContext",
    };

    private static readonly string Changelog = File.ReadAllText(Path.Combine(Repository.Root, "CHANGELOG.md"));

    public static List<string> WithoutAnnounced(this IEnumerable<string> differences) =>
        [.. differences.Where(static d => !NamesByDifference.TryGetValue(d, out var name) || !Changelog.Contains($"`{name}`"))];
}
