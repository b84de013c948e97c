namespace RpcNet.Generators.Baseline;

/// <summary>Compares types by what travels. Each pair of types is compared once, at the shortest path that leads to it.</summary>
internal sealed class TypeComparer(ContractBaseline oldBaseline, ContractBaseline newBaseline)
{
    private readonly CaseRules _cases = new(oldBaseline, newBaseline);
    private readonly Queue<Step> _pending = new();
    private readonly HashSet<(string, string, bool, bool)> _seen = [];

    public void Add(ChangePath path, BaselineValue? before, BaselineValue? now) => _pending.Enqueue(new(path, before, now, false, false));

    /// <summary>Compares the added values, and all within them.</summary>
    public void Finish()
    {
        while (_pending.Count > 0)
        {
            var step = _pending.Dequeue();
            if (step is { Before: { } before, Now: { } now } && !oldBaseline.HasOnlyNames)
            {
                Compare(step, before, now);
            }
            else if (step.Before?.Type != step.Now?.Type)
            {
                step.Path.Break($"changed from {step.Before?.Type ?? "none"} to {step.Now?.Type ?? "none"}"
                    + (oldBaseline.HasOnlyNames ? " (a file of version 1 compares types by name)" : ""));
            }
        }
    }

    private void Compare(Step step, BaselineValue oldValue, BaselineValue value)
    {
        var (before, now) = (oldBaseline.TypeOf(oldValue), newBaseline.TypeOf(value));
        if (oldBaseline.LacksInlineTags && now.Format == BaselineType.InlineTags)
        {
            // The file can't tell whether the derived types are new. Its peers read them as the base type, as they did before.
            now = now with { Format = null, Cases = [] };
        }

        if ((oldValue.Null, value.Null) is (NullUse.Sent, NullUse.Refused) or (NullUse.Refused, NullUse.Sent))
        {
            step.Path.Break(value.Null == NullUse.Sent ? "can now be null, which older peers refuse" : "now refuses null, which older peers can send");
        }

        if (before is { Kind: WireKind.Object, Format: null } && now.Format == "protobuf" && oldValue.Type == value.Type)
        {
            // A file of 0.6 has most protobuf messages without their field numbers, so only the names can be compared.
            now = now with { Format = null, Members = [.. now.Members.Select(static m => m with { WireName = null })] };
        }

        step = step with { WasAttributed = step.WasAttributed || before.IsAttributed, IsAttributed = step.IsAttributed || now.IsAttributed };
        var areAlike = before.Kind == now.Kind || (step is { WasAttributed: false, IsAttributed: false } && (GainsKeys(before, now) || GainsKeys(now, before)));
        if (!areAlike || (before.Format != now.Format && now.Kind != WireKind.Enum) || before.Cases.Any() != now.Cases.Any())
        {
            step.Path.Break($"changed from {Describe(oldValue, before)} to {Describe(value, now)}");
        }
        else if (step.WasAttributed != step.IsAttributed && (DependsOnLibrary(oldValue, before) || DependsOnLibrary(value, now)))
        {
            step.Path.Break("has another format within a [MessagePackObject] type than outside of one");
        }
        else if (_seen.Add((oldValue.Type, value.Type, step.WasAttributed, step.IsAttributed)))
        {
            CompareParts(step, before, now);
        }
    }

    private void CompareParts(Step step, BaselineType before, BaselineType now)
    {
        var path = step.Path;
        if (now.Kind == WireKind.Enum)
        {
            MemberRules.CheckConstants(path, before, now);
            return;
        }

        Follow(path.Append(".Keys[]"), before.Key, now.Key);
        Follow(now.Kind == WireKind.Converted ? path : path.Append("[]"), before.Element, now.Element);

        var members = new Pairing(before.Members, now.Members);
        MemberRules.CheckMembers(path, members, before, now);
        members.Kept.ForEach(m => Follow(path.Member(m.Now), m.Before, m.Now));

        var cases = new Pairing(before.Cases, now.Cases);
        _cases.Check(path, cases, before, now, Follow);
        cases.Kept.ForEach(c => Follow(path.Append($"({c.Now.Name})"), c.Before, c.Now));

        void Follow(ChangePath to, BaselineValue? old, BaselineValue? value) => _pending.Enqueue(step with { Path = to, Before = old, Now = value });
    }

    /// <summary>A type without members skips an array, and a type with keys also reads a map.</summary>
    private static bool GainsKeys(BaselineType from, BaselineType to) => from is { Kind: WireKind.Object, Members.Count: 0 } && to.Kind == WireKind.Keyed;

    private static bool DependsOnLibrary(BaselineValue value, BaselineType type) => type.Kind == WireKind.Grid
        || (type.Kind == WireKind.Object && value.Type.StartsWith("System.Collections.Generic.KeyValuePair<", StringComparison.Ordinal));

    private static string Describe(BaselineValue value, BaselineType type) => type.Kind switch
    {
        WireKind.Error => $"the status {type.Format}",
        _ when type.Format?.Split(' ')[0] is "protobuf" or "JSON" && type.Kind != WireKind.Scalar => $"{value.Type} (as {type.Format})",
        WireKind.Abstract => $"{value.Type} (abstract)",
        WireKind.Object or WireKind.Keyed =>
            $"{value.Type} (members by {(type.Kind == WireKind.Keyed ? "key" : "name")}{(type.Cases.Any() ? ", with derived types" : "")})",
        WireKind.Set => $"{value.Type} (without duplicates)",
        WireKind.Bag => $"{value.Type} (without order)",
        _ => value.Type,
    };

    private sealed record Step(ChangePath Path, BaselineValue? Before, BaselineValue? Now, bool WasAttributed, bool IsAttributed);
}
