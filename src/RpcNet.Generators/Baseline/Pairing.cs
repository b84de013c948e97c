namespace RpcNet.Generators.Baseline;

/// <summary>Matches two versions of a list of parameters, members, constants, derived types or errors.</summary>
internal sealed class Pairing
{
    public Pairing(IReadOnlyList<BaselineValue> before, IReadOnlyList<BaselineValue> now)
    {
        (Removed, Added) = ([.. before], [.. now]);
        Kept = Take(static v => $"{v.Identity} {v.Name}");
        Kept.AddRange(Take(static v => $"{v.Identity} {v.Name.ToUpperInvariant()}"));
        Moved = Take(static v => v.Name.ToUpperInvariant());
        Kept.AddRange(Take(static v => v.Identity));
    }

    /// <summary>Those that travel under the same name or number.</summary>
    public List<(BaselineValue Before, BaselineValue Now)> Kept { get; }

    /// <summary>Those that have the same name in C#, but travel under another name or number.</summary>
    public List<(BaselineValue Before, BaselineValue Now)> Moved { get; }

    public List<BaselineValue> Removed { get; private set; }

    public List<BaselineValue> Added { get; private set; }

    private List<(BaselineValue Before, BaselineValue Now)> Take(Func<BaselineValue, string> key)
    {
        var candidates = Added.ToLookup(key);
        var pairs = Removed.GroupBy(key).SelectMany(same => same.Zip(candidates[same.Key], static (before, now) => (before, now))).ToList();
        Removed = [.. Removed.Except(pairs.Select(static p => p.before))];
        Added = [.. Added.Except(pairs.Select(static p => p.now))];
        return pairs;
    }
}
