namespace RpcNet.Hosting.Certificates;

/// <summary>How a chain that was accepted has become invalid.</summary>
internal enum LapseKind
{
    Revoked,
    Expired,
    AuthorityRemoved,
}

/// <summary>Why the certificate of an open connection no longer counts.</summary>
internal sealed record ChainLapse(LapseKind Kind, string Reason)
{
    /// <returns>Null while the chain is valid.</returns>
    public static ChainLapse? Find(AcceptedChain chain, CertificateSet set, DateTimeOffset now) =>
        chain.Links.Select(set.Revoked.Judge).OfType<string>().FirstOrDefault() is { } revoked ? new(LapseKind.Revoked, revoked)
        : chain.FirstToExpire.NotAfter < now ? new(LapseKind.Expired, chain.FirstToExpire.Expiry)
        : FindDistrust(chain, set.Authorities);

    /// <returns>Null while the chain has one of the authorities, which are given by their thumbprints.</returns>
    public static ChainLapse? FindDistrust(AcceptedChain chain, IEnumerable<string> authorities) =>
        chain.HasConfiguredAuthority && !chain.Links.Any(l => authorities.Contains(l.Thumbprint))
            ? new(LapseKind.AuthorityRemoved, $"the authority '{chain.Links[^1].Subject}' is no longer trusted")
            : null;
}
