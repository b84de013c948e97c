namespace RpcNet.Queues;

/// <summary>What a request to a limited method is for. The numbers are on the wire.</summary>
internal enum SlotMode
{
    /// <summary>The call runs if it has an offer or a slot is free. Otherwise it gets a ticket.</summary>
    Run,

    /// <summary>The call only asks for a ticket, and leaves out its arguments.</summary>
    Ask,

    /// <summary>As <see cref="Ask"/>, for a server that finds the queue or the caller in the arguments.</summary>
    AskWithArguments,
}

/// <summary>What an attempt says about its call's wait for a slot.</summary>
/// <param name="Ticket">An offer, or one of the reserved values.</param>
internal sealed record SlotRequest(SlotMode Mode, long Ticket)
{
    /// <summary>Whether even large arguments are sent without asking first.</summary>
    public bool IsInvited { get; init; }

    /// <summary>The <see cref="SlotSettings.ServerId"/> that has issued the ticket; 0 if any server will do.</summary>
    public long ServerId { get; init; }

    public bool OnlyAsks => Mode != SlotMode.Run;
}
