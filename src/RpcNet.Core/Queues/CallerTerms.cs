namespace RpcNet.Queues;

/// <summary>What a request to a limited method says about its caller.</summary>
/// <param name="User">The <see cref="SlotTicket.User"/> with which the call has joined its line; 0 for none.</param>
/// <param name="Pass">The call's <see cref="SlotTicket.Pass"/> of this server; 0 for none.</param>
/// <param name="UsesPass">Whether the pass should stand in for credentials that no longer name the user.</param>
/// <param name="MayRenew">Whether the client sends the call again with new credentials if the server rejects these.</param>
internal sealed record CallerTerms(long User, long Pass, bool UsesPass, bool MayRenew)
{
    public static CallerTerms None { get; } = new(User: 0, Pass: 0, UsesPass: false, MayRenew: false);

    /// <summary>Returns null if the client doesn't send these optional numbers.</summary>
    public static CallerTerms? Read(ReadOnlySpan<long> numbers) => numbers switch
    {
        [0, 0, _, 0, ..] => None,
        [var user, var pass, var usesPass, var mayRenew, ..] => new(user, pass, usesPass != 0, mayRenew != 0),
        _ => null,
    };

    /// <summary>Returns the value of a request's key "slot".</summary>
    public long[] Write(SlotMode mode, TimeSpan age) =>
        [(long)mode, SlotMessage.ToNumber(age), User, Pass, UsesPass ? 1 : 0, MayRenew ? 1 : 0];
}
