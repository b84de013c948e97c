namespace RpcNet.Server.Internal;

/// <summary>The caller that an authenticator has found in the metadata of a call to a limited method.</summary>
internal sealed record TokenCaller(CallerIdentity Identity)
{
    /// <inheritdoc cref="Queues.SlotTicket.User"/>
    public long User { get; } = CallerKeys.HashOf(CallerKeys.UserOf(Identity.User) ?? "");

    /// <summary>Whether it was found when the call joined its line, and not in this request.</summary>
    public bool IsFromPass { get; init; }
}
