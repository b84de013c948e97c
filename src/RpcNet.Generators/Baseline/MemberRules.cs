namespace RpcNet.Generators.Baseline;

/// <summary>Decides which members and constants a type can gain, lose or move.</summary>
internal static class MemberRules
{
    public static void CheckMembers(ChangePath path, Pairing members, BaselineType before, BaselineType now)
    {
        foreach (var (old, member) in members.Moved)
        {
            path.Member(member).Break($"changed its {(member.Number is null ? "name" : "position")} on the wire from {old.Identity} to {member.Identity}");
        }

        // MessagePack-CSharp always sends all members.
        foreach (var (_, member) in members.Kept.Where(m => m.Before.IsOptional != m.Now.IsOptional && !(before.IsAttributed && now.IsAttributed)))
        {
            path.Member(member).Break(member.IsOptional ? "changed from required to optional" : "changed from optional to required");
        }

        // Nothing tells a renamed member from one that's removed while another is added.
        var added = members.Added.ToList();
        foreach (var old in members.Removed.OrderByDescending(m => members.Added.Exists(a => a.Type == m.Type)))
        {
            if ((added.Find(m => m.Type == old.Type) ?? added.FirstOrDefault()) is { } successor)
            {
                added.Remove(successor);
                path.Member(old).Break($"was renamed to or replaced by '{successor.Name}', so its value doesn't arrive");
            }
            else
            {
                CheckAbsent(path.Member(old), old, now, "was removed");
            }
        }

        added.ForEach(member => CheckAbsent(path.Member(member), member, before, "is new"));
    }

    public static void CheckConstants(ChangePath path, BaselineType before, BaselineType now)
    {
        var constants = new Pairing(before.Members, now.Members);
        foreach (var (old, constant) in constants.Moved)
        {
            path.Member(constant).Break($"changed its number from {old.Identity} to {constant.Identity}");
        }

        foreach (var old in constants.Removed.Where(c => now.Members.All(alias => alias.Number != c.Number)))
        {
            path.Member(old).Break($"was removed, but older peers can send its number {old.Identity}");
        }

        foreach (var constant in constants.Added)
        {
            if (Fits(constant.Number, before.Format))
            {
                path.Member(constant).Note("is new");
            }
            else
            {
                path.Member(constant).Break($"doesn't fit the {before.Format} that older peers read");
            }
        }
    }

    /// <summary>Checks a member that the <paramref name="other"/> version doesn't have.</summary>
    public static void CheckAbsent(ChangePath path, BaselineValue member, BaselineType other, string what)
    {
        if (!member.IsOptional)
        {
            path.Break(what + (other.IsAttributed ? ", and peers that have it get zero or null, even if it has another default value" : ", and peers that have it require it"));
        }
        else if (member is { Null: not NullUse.Sent, SkipsNil: false } && other.Members.Any(m => m.Number > member.Number))
        {
            path.Break($"{what} and can't be null, but peers without it send null for the unused key {member.Identity}");
        }
        else
        {
            path.Note(what);
        }
    }

    private static bool Fits(decimal? number, string? type) => type switch
    {
        "sbyte" => number is >= sbyte.MinValue and <= sbyte.MaxValue,
        "byte" => number is >= 0 and <= byte.MaxValue,
        "short" => number is >= short.MinValue and <= short.MaxValue,
        "ushort" => number is >= 0 and <= ushort.MaxValue,
        "int" => number is >= int.MinValue and <= int.MaxValue,
        "uint" => number is >= 0 and <= uint.MaxValue,
        "long" => number <= long.MaxValue,
        _ => number >= 0,
    };
}
