using RpcNet.Hosting.Configuration;
using RpcNet.Transports;

namespace RpcNet.Hosting;

/// <summary>How this process serves as an agent. Configuration section <c>RpcNet:Agent</c>.</summary>
public sealed class RpcNetAgentOptions
{
    /// <summary>
    /// The members to dial, as "host:port" or as a URL such as "wss://hub.example/rpc". The agent uses one at a time, and moves to
    /// another when that one stops. A name stands for all of its addresses. One text can hold several, separated by commas.
    /// </summary>
    /// <value>Default empty. An address given to AddAgent replaces it.</value>
    public IList<string> Members { get; set; } = [];

    /// <summary>The agent's name where its certificate has none, as in Development and in tests.</summary>
    /// <value>1 … 64 letters, digits, '.', '-' or '_'. Default null: the name in the certificate, otherwise the application's.</value>
    public string? Name { get; set; }

    /// <summary>What the agent says about itself, such as <c>gpu</c>. Callers choose agents by it.</summary>
    /// <value>At most 512 bytes. Default empty. The tag <c>name</c> is added.</value>
    public IDictionary<string, string> Tags { get; set; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    internal UpgradeCallbacks Upgrade { get; } = new();

    /// <summary>Sets headers on the request that opens a WebSocket, for example for an ingress that needs a token.</summary>
    /// <param name="configure">
    /// Runs before each attempt to connect to a "ws://" or "wss://" URL, after the callbacks added before, and possibly several times at
    /// once. If it throws or takes longer than 5 s, the attempt fails, and the agent tries again.
    /// Only "wss://" encrypts the headers.
    /// </param>
    /// <returns>These options.</returns>
    public RpcNetAgentOptions ConfigureUpgrade(Func<WebSocketUpgradeContext, CancellationToken, ValueTask> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        Upgrade.Add(configure);
        return this;
    }
}
