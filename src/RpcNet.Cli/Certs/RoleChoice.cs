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
            return new IssuedRole(Kind, []);
        }

        var present = FindPresent();
        var kind = Kind ?? FindKind(authority, present);
        return new IssuedRole(kind, Hosts.Length > 0 ? Hosts : present?.Hosts ?? []);
    }

    private static string Describe(IEnumerable<string> kinds) =>
        string.Join(" and ", kinds.Select(static kind => kind == IssuedRole.Member ? "member" : kind).Order(StringComparer.Ordinal));

    /// <summary>Returns the role of the certificate that is replaced, if it has the same name.</summary>
    private IssuedRole? FindPresent()
    {
        try
        {
            return IsRenewal ? IssuedRole.Find(Path.Combine(Folder, "tls.crt"), Name) : null;
        }
        catch (IOException) when (Kind is not null || Hosts.Length > 0)
        {
            // The command takes nothing from the damaged file.
            return null;
        }
    }

    private string FindKind(ClusterAuthority authority, IssuedRole? present)
    {
        var recorded = authority.Records.FindCurrent(Name)
            .Select(file => IssuedRole.Find(file, Name)?.Kind).OfType<string>().Distinct().ToList();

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
            case ["client"] when present is not null:
                // --host with --force turns a client's folder into a member's.
                return IssuedRole.Member;
            default:
                throw Refuse($"'{Name}' has been issued as {Describe(kinds)}.");
        }
    }

    private static IOException Refuse(string reason) =>
        new($"{reason} Name the role of the new certificate with --member, --client, --operator or --agent.");
}
