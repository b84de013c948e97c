using RpcNet.Hosting;

namespace RpcNet.Cli.Certs;

/// <summary>Chooses the role of a new certificate. A name keeps its role, unless a flag names another.</summary>
/// <param name="Name">The name in the certificate.</param>
/// <param name="Folder">The folder for its files.</param>
/// <param name="Kind">The role that a flag names; null without one.</param>
/// <param name="Hosts">The values of --host.</param>
/// <param name="IsRenewal">Whether the command has --force.</param>
internal sealed record RoleChoice(string Name, string Folder, string? Kind, string[] Hosts, bool IsRenewal)
{
    /// <exception cref="IOException">No flag names the role, and it's unclear which role is meant.</exception>
    public IssuedRole Choose(ClusterAuthority authority)
    {
        if (Kind is not (null or IssuedRole.Member))
        {
            return new IssuedRole(Kind, Name, []);
        }

        var present = FindPresent();
        var own = present?.IsOf(Name) == true ? present : null;
        var kind = Kind ?? FindKind(authority, own);

        // A mistyped name or folder would give that folder's process another role.
        if (Kind is null && present is not null && present.Kind != kind)
        {
            throw Refuse($"{Folder} has the identity of the {Describe([present.Kind])} '{present.Owner}'.");
        }

        return new IssuedRole(kind, Name, Hosts.Length > 0 ? Hosts : own?.Hosts ?? []);
    }

    private static string Describe(IEnumerable<string> kinds) =>
        string.Join(" and ", kinds.Select(static kind => kind == IssuedRole.Member ? "member" : kind).Order(StringComparer.Ordinal));

    /// <summary>Returns the role of the certificate that is replaced.</summary>
    private IssuedRole? FindPresent()
    {
        try
        {
            return IsRenewal ? IssuedRole.Find(Path.Combine(Folder, "tls.crt")) : null;
        }
        catch (IOException) when (Kind is not null)
        {
            // The command takes nothing from the damaged file.
            return null;
        }
    }

    private string FindKind(ClusterAuthority authority, IssuedRole? present)
    {
        var recorded = authority.Records.FindCurrent(Name)
            .Select(static file => IssuedRole.Find(file)?.Kind).OfType<string>().Distinct().ToList();

        // The folder tells which of a name's roles is renewed. It can't add a role: it may have come back from a stranger's machine.
        if (present is not null && recorded.Count > 0 && !recorded.Contains(present.Kind))
        {
            throw Refuse($"'{Name}' has the role {Describe(recorded)}, but the role in {Folder} is {Describe([present.Kind])}.");
        }

        List<string> kinds = present is null ? recorded : [present.Kind];
        switch (kinds)
        {
            case [] when IsRenewal && authority.Records.MayBeIncomplete():
                throw Refuse($"The role of '{Name}' is unknown, because the authority lacks the records of some certificates.");
            case [] or [IssuedRole.Member]:
                return IssuedRole.Member;
            case [var kind] when IsRenewal && Hosts.Length == 0:
                return kind;
            default:
                throw Refuse($"'{Name}' has been issued as {Describe(kinds)}.");
        }
    }

    private static IOException Refuse(string reason) =>
        new($"{reason} Name the role of the new certificate with --member, --client, --operator or --agent.");
}
