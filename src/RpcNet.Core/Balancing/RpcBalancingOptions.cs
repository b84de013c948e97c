using RpcNet.Validation;

namespace RpcNet.Balancing;

/// <summary>How a channel spreads its calls over the servers of its target, and when it ejects a server.</summary>
public sealed class RpcBalancingOptions
{
    internal const int DefaultMaxCalls = 1024;

    /// <summary>
    /// How the channel chooses a server for a call without an affinity key. A call with a key goes to the key's owner. Only
    /// ConsistentHash sends it elsewhere while the owner is busy.
    /// </summary>
    /// <value>Default <see cref="LoadBalancingStrategy.LeastConnections"/>.</value>
    [KnownValue]
    public LoadBalancingStrategy Strategy { get; set; } = LoadBalancingStrategy.LeastConnections;

    /// <summary>Creates a custom load balancer to use instead of <see cref="Strategy"/>. It also chooses for calls with an affinity key.</summary>
    /// <value>Default null.</value>
    public Func<ILoadBalancer>? CreateBalancer { get; set; }

    /// <summary>
    /// The most calls in flight at one server. Lower it for servers that do heavy work and shouldn't queue calls.
    /// <see cref="WaitWhenFull"/> says what further calls do.
    /// </summary>
    /// <value>1 … 1,000,000; default 1,024, which applies only if WaitWhenFull is false.</value>
    [AllowedRange(1, 1_000_000)]
    public int MaxCallsPerServer { get; set; } = DefaultMaxCalls;

    /// <summary>
    /// Whether a call waits for its turn, until its deadline, when all servers have <see cref="MaxCallsPerServer"/> calls.
    /// If false, it fails immediately with ResourceExhausted.
    /// </summary>
    /// <value>Default null: calls wait, unless RpcNet:Cluster:Balancing says otherwise for members.</value>
    public bool? WaitWhenFull { get; set; }

    /// <summary>
    /// The time in which a new server's share of the calls grows from a tenth to its full share. Raise it for servers that fill caches
    /// first.
    /// </summary>
    /// <value>0 … 10 min; default 10 s; 0 is off.</value>
    [AllowedRange("00:00:00", "00:10:00")]
    public TimeSpan SlowStart { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Consecutive failures before a server is ejected. Errors that the other servers give too don't count. A server is also ejected when it
    /// fails, refuses or delays far more calls of a method than the others. 0 disables ejection.
    /// </summary>
    /// <value>0 … 10,000; default 5.</value>
    [AllowedRange(0, 10_000)]
    public int FailuresBeforeEjection { get; set; } = 5;

    /// <summary>How long the first ejection lasts. The n-th lasts n times as long, 5 minutes at most.</summary>
    /// <value>100 ms … 5 min; default 10 s.</value>
    [AllowedRange("00:00:00.1", "00:05:00")]
    public TimeSpan EjectionTime { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether RpcNet makes up the calls' keys, so that they count only for a strategy that asks for keys.</summary>
    internal bool KeysAreHints { get; set; }

    /// <summary>
    /// Returns an error message for each invalid value, with its key in the configuration section <paramref name="section"/>.
    /// </summary>
    public IEnumerable<string> Validate(string section) => OptionRules.Check(this, section);

    /// <summary>Returns these options with the cluster's limits and times in place of those that have their default values.</summary>
    internal RpcBalancingOptions Over(RpcBalancingOptions cluster)
    {
        var defaults = new RpcBalancingOptions();
        return new RpcBalancingOptions
        {
            Strategy = Strategy,
            CreateBalancer = CreateBalancer,
            KeysAreHints = KeysAreHints,
            MaxCallsPerServer = Choose(static o => o.MaxCallsPerServer),
            WaitWhenFull = WaitWhenFull ?? cluster.WaitWhenFull,
            SlowStart = Choose(static o => o.SlowStart),
            FailuresBeforeEjection = Choose(static o => o.FailuresBeforeEjection),
            EjectionTime = Choose(static o => o.EjectionTime),
        };

        T Choose<T>(Func<RpcBalancingOptions, T> value) => value(Equals(value(this), value(defaults)) ? cluster : this);
    }
}
