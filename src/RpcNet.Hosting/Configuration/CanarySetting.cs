using RpcNet.Balancing;
using RpcNet.Cluster;

namespace RpcNet.Hosting.Configuration;

/// <summary>The section RpcNet:Canary as it applies now.</summary>
internal sealed class CanarySetting(RpcNetSettings settings)
{
    private volatile CanaryRule? _rule = CreateRule(settings.Options.Canary);

    /// <summary>Returns null while there are no canaries.</summary>
    public CanaryRule? Find() => _rule;

    public void Replace(RpcNetCanaryOptions options) => _rule = CreateRule(options);

    private static CanaryRule? CreateRule(RpcNetCanaryOptions options) => TagExpression.Parse(options.Tags) is { IsAny: false } tags
        ? new CanaryRule(tags.ToString(), tags.Matches, options.Percent, options.Header is "" ? null : options.Header)
        : null;
}
