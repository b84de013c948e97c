namespace RpcNet.Queues;

/// <summary>A server's permission to wait for one of its slots.</summary>
/// <param name="ServerId">See <see cref="SlotSettings.ServerId"/>.</param>
/// <param name="Queue">Names the limit. All servers use the same number for it.</param>
/// <param name="Caller">Names the caller. All servers use the same number for it.</param>
/// <param name="Offer">A free slot that the server keeps for the client; 0 for none.</param>
internal sealed record SlotTicket(long Id, long ServerId = 0, long Queue = 0, long Caller = 0, long Offer = 0)
{
    /// <summary>Names the user of the call's token; 0 without one. All servers use the same number for a user.</summary>
    public long User { get; init; }

    /// <summary>Lets this one call run at this server as that user, even after the token has expired; 0 for none.</summary>
    public long Pass { get; init; }

    /// <summary>What travels beside the id; null for the reserved values.</summary>
    public long[]? Terms => ServerId == 0 ? null : [ServerId, Queue, Caller, Offer, User, Pass];

    public static SlotTicket Read(long id, long[]? terms) => terms switch
    {
        [var server, var queue, var caller, var offer, var user, var pass, ..] =>
            new(id, server, queue, caller, offer) { User = user, Pass = pass },
        [var server, var queue, var caller, var offer, ..] => new(id, server, queue, caller, offer),
        _ => new(id),
    };
}
