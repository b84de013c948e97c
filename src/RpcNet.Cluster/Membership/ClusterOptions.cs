using RpcNet.Balancing;
using RpcNet.Input;
using RpcNet.Validation;

namespace RpcNet.Cluster;

/// <summary>How a node takes part in its cluster. Configuration section <c>RpcNet:Cluster</c>.</summary>
/// <remarks>Read once, when the node is made.</remarks>
public sealed class ClusterOptions
{
    /// <summary>The configuration section that error messages name.</summary>
    public const string SectionName = "RpcNet:Cluster";

    /// <summary>The name of a cluster that has none.</summary>
    public const string DefaultClusterName = "rpcnet";

    /// <summary>
    /// The name of the cluster. Nodes of different clusters never exchange members. Set it when several clusters run in one network.
    /// </summary>
    /// <value>1 … 64 characters. Default null: the cluster that the node's certificate names, otherwise "rpcnet".</value>
    public string? ClusterName { get; set => field = value is null ? null : TypedText.Clean(value); }

    /// <summary>
    /// The node's id, unique in the cluster and the same across restarts. Set it when a node keeps its name but not its address, such as a pod of a
    /// StatefulSet.
    /// </summary>
    /// <value>
    /// 1 … 64 printable ASCII characters. Default null: the node that the certificate names, otherwise the address and port, or a random id where
    /// the system chooses the port.
    /// </value>
    public string? NodeId { get; set; }

    /// <summary>
    /// What the node says about itself, such as <c>role</c> or <c>zone</c>. All members see it, and clients choose workers by it.
    /// </summary>
    /// <value>At most 512 bytes. Default empty.</value>
    public IDictionary<string, string> Tags { get; set; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// Nodes to join through, as "host:port" ("[::1]:16000" for IPv6). They are tried forever, and names are looked up again each time. Give all
    /// nodes the same list; a node skips its own address. In the configuration, one text can hold several, separated by commas.
    /// </summary>
    /// <value>Default empty: the node waits for others to join it.</value>
    public IList<string> Seeds { get; set; } = [];

    /// <summary>
    /// The address at which the other members reach this node. Set it when the node listens on all addresses, or behind address translation.
    /// </summary>
    /// <value>
    /// "host:port", or only the host for the listener's port. A name is looked up once, at the start. Default null: the listener's address.
    /// </value>
    public string? AdvertiseAddress { get; set; }

    /// <summary>
    /// How fast failures are detected. Choose Local for tests and demonstrations on one machine, and Wan when members are in different regions.
    /// All members need the same value; a warning names those that differ.
    /// </summary>
    /// <value>Local, Lan (default) or Wan.</value>
    [KnownValue]
    public ClusterProfile Profile { get; set; } = ClusterProfile.Lan;

    /// <summary>
    /// Which side of a partition has the quorum (<see cref="IClusterMembership.HasQuorum"/>). Set it when the application acts only with a quorum
    /// and the majority isn't the right measure.
    /// </summary>
    /// <value>Majority (default), Static or None. Static needs StaticQuorum.</value>
    [KnownValue]
    public QuorumRule Quorum { get; set; } = QuorumRule.Majority;

    /// <summary>
    /// How many members must agree before a singleton runs, and how many make a quorum when Quorum is Static. Set it to more than half of
    /// the most members that ever run together. Outside Development, a singleton needs this number or a lease store.
    /// </summary>
    /// <value>1 … 1,000,000. Default null: not stated.</value>
    [AllowedRange(1, 1_000_000)]
    public int? StaticQuorum { get; set; }

    /// <summary>
    /// Keeps the singletons of clusters apart that share a database or a Kubernetes namespace. It renames the leases, so stop or drain all
    /// members before you change it. The quorum doesn't use it.
    /// </summary>
    /// <value>1 … 63 ASCII letters, digits, dots, hyphens and underscores. Default null: a lease has the name of its job alone.</value>
    public string? LeasePrefix { get; set => field = string.IsNullOrWhiteSpace(value) ? null : TypedText.Clean(value); }

    /// <summary>
    /// How long a failed member is remembered, and the longest time that it counts for the majority. Shorten it when machines often disappear
    /// for good without leaving, such as spot instances.
    /// </summary>
    /// <value>1 min … 30 days; default 24 h.</value>
    [AllowedRange("00:01:00", "30.00:00:00")]
    public TimeSpan DeadMemberRetention { get; set; } = TimeSpan.FromHours(24);

    /// <summary>How calls to the cluster's workers are spread, and when a worker is left out.</summary>
    public RpcBalancingOptions Balancing { get; set; } = new();

    /// <summary>The names of the tags that come from the configuration.</summary>
    internal IReadOnlyCollection<string> ConfiguredTags { get; set; } = [];

    /// <summary>Changes single settings of the protocol, for tests and the simulator.</summary>
    internal Action<Swim.SwimSettings>? AdjustProtocol { get; set; }

    /// <summary>Checks all values. Each message names the configuration key, the value, and what is accepted.</summary>
    /// <param name="section">The configuration section to name.</param>
    /// <returns>One message for each mistake; none when all values are right.</returns>
    public IReadOnlyList<string> Validate(string section = SectionName) => ClusterOptionsRules.Check(this, section);

    /// <summary>Throws when <see cref="Validate"/> finds a mistake.</summary>
    /// <exception cref="ArgumentException">The message lists all mistakes.</exception>
    public void ThrowIfInvalid()
    {
        var mistakes = Validate();
        if (mistakes.Count > 0)
        {
            throw new ArgumentException(string.Join(Environment.NewLine, mistakes));
        }
    }

    /// <summary>Returns the tags to publish. One that code sets replaces a configured one whose name differs only in case.</summary>
    internal IEnumerable<KeyValuePair<string, string>> ListTags() =>
        Tags.Where(tag => !ConfiguredTags.Contains(tag.Key) || TagText.FindName(Tags.Keys.Except(ConfiguredTags), tag.Key) is null);

    /// <summary>The protocol's settings for these options.</summary>
    internal Swim.SwimSettings CreateProtocolSettings()
    {
        var settings = Swim.SwimSettings.Create(Profile);
        settings.ClusterName = ClusterName ?? DefaultClusterName;
        settings.DeadMemberRetention = DeadMemberRetention;
        settings.Partition.Quorum = Quorum;
        settings.Partition.StaticQuorum = StaticQuorum ?? 1;
        AdjustProtocol?.Invoke(settings);
        return settings;
    }
}
