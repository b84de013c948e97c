namespace RpcNet.Generators.Baseline;

/// <summary>Decides which derived types a type can gain, lose or move.</summary>
internal sealed class CaseRules(ContractBaseline oldBaseline, ContractBaseline newBaseline)
{
    /// <param name="follow">Compares an old and a new value later.</param>
    public void Check(ChangePath path, Pairing cases, BaselineType before, BaselineType now, Action<ChangePath, BaselineValue, BaselineValue> follow)
    {
        cases.Moved.ForEach(c => path.Break($"changed the tag of its derived type {c.Now.Name} from {c.Before.Identity} to {c.Now.Identity}"));
        cases.Removed.ForEach(c => path.Break($"no longer has the derived type {c.Name} with the tag {c.Identity}"));
        if (before.Fallback is not null && now.Fallback is null)
        {
            path.Break("no longer reads unknown derived types");
        }

        foreach (var added in cases.Added)
        {
            // Only the old baseline tells what the deployed peers do with an unknown tag.
            if (before.Fallback is { } fallback)
            {
                CheckReadAs(path.Append($"({added.Name} as {fallback.Type})"), oldBaseline.TypeOf(fallback), newBaseline.TypeOf(added), follow);
            }
            else if (added.Type != now.Fallback?.Type)
            {
                // A new fallback type only stands for values that older peers refuse already.
                path.Break($"has the new derived type {added.Name}, which older peers refuse");
            }
        }
    }

    /// <summary>Checks that older peers find the members of their fallback type in a new derived type.</summary>
    private static void CheckReadAs(
        ChangePath path, BaselineType fallback, BaselineType added, Action<ChangePath, BaselineValue, BaselineValue> follow)
    {
        var isObject = added.Kind is WireKind.Object or WireKind.Keyed or WireKind.Abstract && added.Format is null or BaselineType.InlineTags;
        var hasSameLayout = added.Kind == fallback.Kind && !(added.Kind == WireKind.Keyed && added.Cases.Count > 0);
        if (!isObject || (fallback.Members.Count > 0 && !hasSameLayout))
        {
            path.Break("has another format than the fallback type of older peers");
            return;
        }

        foreach (var member in fallback.Members)
        {
            var sent = added.Members.FirstOrDefault(m => m.Identity == member.Identity);
            if (sent is null)
            {
                MemberRules.CheckAbsent(path.Member(member), member, added, "is missing");
            }
            else if (sent.Name != member.Name)
            {
                path.Member(member).Break($"would get the value of '{sent.Name}'");
            }
            else
            {
                follow(path.Member(member), member, sent);
            }
        }
    }
}
