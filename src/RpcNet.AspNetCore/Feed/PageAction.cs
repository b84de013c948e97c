using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>What a user wants to do with a member.</summary>
internal sealed record PageAction
{
    /// <summary>"drain", "resume" or "evict", or "forget" for an agent.</summary>
    public required string Action { get; init; }

    /// <summary>The member's id, or the agent's name.</summary>
    public required string Member { get; init; }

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
            _ => throw new RpcFaultException(RpcStatusCode.InvalidArgument, $"'{Action}' isn't an action. Use drain, resume or evict."),
        };
    }
}
