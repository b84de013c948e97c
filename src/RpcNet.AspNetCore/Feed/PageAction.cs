using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>What a user wants to do with a member.</summary>
internal sealed record PageAction
{
    /// <summary>"drain", "resume" or "evict", "forget" for an agent, or "cancel" for a call.</summary>
    public required string Action { get; init; }

    /// <summary>The member's id, or the agent's name.</summary>
    public required string Member { get; init; }

    /// <summary>The id of the call to cancel.</summary>
    public string? Call { get; init; }

    /// <exception cref="RpcFaultException">The member can't do it. The message says why.</exception>
    public ValueTask<ActionResult> ApplyAsync(IAdminService admin, string user, CancellationToken cancellationToken)
    {
        var request = new ActionRequest { Member = Member, OnBehalfOf = user };
        return Action switch
        {
            "drain" => admin.DrainAsync(request, cancellationToken),
            "resume" => admin.ResumeAsync(request, cancellationToken),
            "evict" => admin.EvictAsync(request, cancellationToken),
            "forget" => admin.EvictAsync(request with { Member = KnownAgent.Prefix + Member }, cancellationToken),
            "cancel" => admin.CancelAsync(new CancelRequest { Member = Member, OnBehalfOf = user, Call = Call ?? "" }, cancellationToken),
            _ => throw new RpcFaultException(RpcStatusCode.InvalidArgument, $"'{Action}' isn't an action. Use drain, resume or evict."),
        };
    }
}
