using RpcNet.Cluster;
using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>Everything that can be set on RpcNet in a host. Configuration section <c>RpcNet</c>.</summary>
/// <remarks>
/// Every key can also be an environment variable, sections separated by two underscores:
/// <c>RpcNet__Cluster__Seeds__0=10.0.0.5:16000</c>. Durations are written as "2.5s" or "00:00:02.5", and sizes as "4MB" or in bytes.
/// </remarks>
public sealed class RpcNetOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "RpcNet";

    /// <summary>Where this process accepts connections.</summary>
    public RpcNetListenOptions Listen { get; set; } = new();

    /// <summary>The transport engine and its connections.</summary>
    public RpcNetTransportOptions Transport { get; set; } = new();

    /// <summary>The certificate of this process, and whom it trusts.</summary>
    public RpcNetCertificateOptions Certificates { get; set; } = new();

    /// <summary>How calls are served.</summary>
    public RpcNetServerOptions Server { get; set; } = new();

    /// <summary>Who may call the services of this process.</summary>
    public RpcNetAuthorizationOptions Authorization { get; set; } = new();

    /// <summary>
    /// Compression of what this process sends; it needs the same setting at the other side. Turn it on for large texts over slow networks.
    /// Leave it off where one message contains both a secret and text that someone else chose: the length of the packets can reveal the secret.
    /// </summary>
    /// <value>None (default) or Brotli.</value>
    [KnownValue]
    public RpcCompressionAlgorithm Compression { get; set; }

    /// <summary>
    /// The memory that RpcNet can hold for calls, in all servers and clients of this host together. At it, the new calls of callers that
    /// hold much are refused, and their clients send them again later.
    /// </summary>
    /// <value>4,194,304 … 1,099,511,627,776; default: up to two thirds of the heap's limit.</value>
    [AllowedRange(4L << 20, 1L << 40)]
    public long? MemoryBudgetBytes { get; set; }

    /// <summary>How this process takes part in its cluster. Only used with AddCluster.</summary>
    public ClusterOptions Cluster { get; set; } = new();

    /// <summary>How this process serves as an agent. Only used with AddAgent.</summary>
    public RpcNetAgentOptions Agent { get; set; } = new();

    /// <summary>Which agents this member accepts. Only used with AcceptAgents.</summary>
    public RpcNetAcceptedAgentsOptions AcceptedAgents { get; set; } = new();

    /// <summary>Sends a share of this process's calls to members with certain tags. A change needs no restart.</summary>
    public RpcNetCanaryOptions Canary { get; set; } = new();

    /// <summary>The further servers of this process, by the names given to <c>AddRpcNet("name")</c>.</summary>
    public IDictionary<string, RpcNetNamedServerOptions> Servers { get; set; } =
        new Dictionary<string, RpcNetNamedServerOptions>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The clients by their names: the name given to AddRpcClient, or the contract's interface name without its namespace.
    /// </summary>
    public IDictionary<string, RpcClientOptions> Clients { get; set; } =
        new Dictionary<string, RpcClientOptions>(StringComparer.OrdinalIgnoreCase);
}
