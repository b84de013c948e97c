using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>Which agents this member accepts. Configuration section <c>RpcNet:AcceptedAgents</c>.</summary>
public sealed class RpcNetAcceptedAgentsOptions
{
    /// <summary>The number of agents that this member holds. Further ones are refused, and try other members.</summary>
    /// <value>1 … 100,000; default 4,096.</value>
    [AllowedRange(1, 100_000)]
    public int MaxAgents { get; set; } = 4096;

    /// <summary>
    /// The tags that agents may claim. The key is an agent's name, or the beginning of several with an asterisk, such as "office-*".
    /// The value is a list such as "gpu, zone=office", where a tag without a value allows any value. All keys that match apply.
    /// An agent with another tag is refused. A change of the configuration applies to connected agents too.
    /// </summary>
    /// <value>Default empty: no tags. In the Development environment, all tags except <c>capacity</c>.</value>
    public IDictionary<string, string> AllowedTags { get; set; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
}
