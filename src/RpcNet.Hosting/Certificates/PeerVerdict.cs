namespace RpcNet.Hosting.Certificates;

/// <summary>Who a certificate is.</summary>
internal enum PeerRole
{
    /// <summary>The certificate isn't trusted.</summary>
    Nobody,

    /// <summary>It can serve calls through a member.</summary>
    Agent,

    /// <summary>It can call services.</summary>
    Caller,

    /// <summary>It can also watch and control the cluster.</summary>
    Operator,

    /// <summary>It can also join the cluster and get calls.</summary>
    Member,
}

/// <summary>Who a certificate is, and why.</summary>
/// <param name="Role">Who it is.</param>
/// <param name="Reason">For a member, the rule that admits it. For all others, why they aren't members and what to set.</param>
internal sealed record PeerVerdict(PeerRole Role, string Reason)
{
    /// <summary>Why the peer isn't a member; null if it is one.</summary>
    public string? Refusal => Role == PeerRole.Member ? null : Reason;

    public static PeerVerdict OfAgent(AgentName agent) => new(PeerRole.Agent, $"'{agent.Name}' is an agent, which can't join the cluster");
}

/// <summary>What the authorities say about a certificate's chain, usage, validity and revocation.</summary>
/// <param name="Complaint">Why the members' authorities don't accept it; null if they do.</param>
/// <param name="IsOfCallers">Whether the callers' authorities accept it instead.</param>
/// <param name="IsListed">Whether the file of the members' authorities has this very certificate.</param>
internal readonly record struct PeerTrust(string? Complaint, bool IsOfCallers = false, bool IsListed = false);
