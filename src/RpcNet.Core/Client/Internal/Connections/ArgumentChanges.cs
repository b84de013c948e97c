using System.Collections;
using static RpcNet.Client.Internal.MessageParts;

namespace RpcNet.Client.Internal;

/// <summary>The writes that repeat in the caller's arguments what filters have changed in their copy.</summary>
/// <remarks>
/// Each write is first made in a <em>draft</em>, a second copy of the unchanged arguments. The writes are complete only if the draft
/// then equals the filters' copy. docs/decisions/0063-filters-write-through-a-copy.md has the reasons.
/// </remarks>
/// <param name="checksCaller">Whether any change by the caller prevents the writes, because its object may be another message now.</param>
internal sealed class ArgumentChanges(bool checksCaller)
{
    private readonly List<CallerWrite> _writes = [];
    private readonly List<object?> _newValues = [];
    private bool _hasCallerMovedOn;
    private bool _losesValues;

    /// <summary>Changes the draft. Returns false if the writes can't be right, whatever the draft looks like.</summary>
    public bool TryCollect(ArgumentLink arguments, object? draft)
    {
        Collect(arguments, draft);
        return !(checksCaller && _hasCallerMovedOn) && !_losesValues && !HoldCopiesOrIterators(arguments);
    }

    public void Apply() => _writes.ForEach(static write => write.Make());

    /// <summary>Gives the caller its own values back. Leaves those that it has overwritten, and returns false if there are any.</summary>
    public bool Undo()
    {
        var intact = _writes.FindAll(static write => write.IsIntact());
        intact.ForEach(static write => write.Undo());
        return intact.Count == _writes.Count;
    }

    private static bool IsAsAtStart(object? ofCaller, object? ofDraft, ArgumentLink? part) =>
        part is null ? IsSameOnWire(ofCaller, ofDraft) : IsSame(ofCaller, part.Original);

    private void Collect(ArgumentLink link, object? draft)
    {
        if (!link.IsFollowed || draft?.GetType() != link.Copy.GetType())
        {
            _hasCallerMovedOn |= HaveOtherNumbers(link.Original, draft);
            return;
        }

        if (HasItems(draft))
        {
            CollectItems(link, draft);
            return;
        }

        var members = FindMembers(draft, link.Original);
        foreach (var (i, member) in members.Index())
        {
            CollectMember(link, member, link.FindPart(i), draft);
        }

        if (draft is IDictionary entries)
        {
            _hasCallerMovedOn |= ((IDictionary)link.Original!).Count != members.Length;
            CollectNewKeys(link, entries);
        }
    }

    private void CollectMember(ArgumentLink link, object member, ArgumentLink? part, object draft)
    {
        var original = link.Original!;
        var ofFilters = Read(link.Copy, member);
        var ofCaller = Read(original, member);
        var ofDraft = Read(draft, member);
        if (!IsAsAtStart(ofCaller, ofDraft, part))
        {
            _hasCallerMovedOn |= part is not null || draft is IDictionary;
            if (checksCaller && draft is not IDictionary && ofCaller is (null or string or ValueType))
            {
                // The caller's value spoils the draft unless it doesn't travel. An object of the caller must not be serialized again.
                Write(draft, member, ofCaller);
            }
        }
        else if (IsSame(ofFilters, part is null ? ofDraft : part.Copy))
        {
            if (part is not null)
            {
                Collect(part, ofDraft);
            }
        }
        else if (original is not IDictionary { IsReadOnly: true } && draft is not IDictionary { IsReadOnly: true })
        {
            _losesValues |= ofFilters is not null && ofFilters != Absent && part?.HasMoreThan(ofDraft) == true;
            Write(draft, member, ofFilters);
            _newValues.Add(ofFilters);
            _writes.Add(new CallerWrite(
                Make: () => Write(original, member, ofFilters),
                IsIntact: () => IsSame(Read(original, member), ofFilters),
                Undo: () => Write(original, member, ofCaller)));
        }
    }

    private void CollectNewKeys(ArgumentLink link, IDictionary draft)
    {
        var keys = FindMembers(link.Copy, link.Original);
        var added = Array.FindAll(keys, key => !draft.Contains(key));
        foreach (var key in added)
        {
            CollectMember(link, key, part: null, draft);
        }

        if (added.Length > 0)
        {
            SortEntries(draft, keys);
        }
    }

    private void CollectItems(ArgumentLink link, object draft)
    {
        var original = link.Original!;
        object?[] ofFilters = [.. ReadItems(link.Copy)], ofCaller = [.. ReadItems(original)], ofDraft = [.. ReadItems(draft)];
        if (ofCaller.Length != ofDraft.Length || ofCaller.Where((item, i) => !IsAsAtStart(item, ofDraft[i], link.FindPart(i))).Any())
        {
            _hasCallerMovedOn = true;
            return;
        }

        var kept = ofFilters.ToHashSet(Sameness);
        foreach (var (i, item) in ofDraft.Index())
        {
            if (link.FindPart(i) is { } part && kept.Contains(part.Copy))
            {
                Collect(part, item);
            }
        }

        object?[] before = [.. ofDraft.Select((item, i) => link.FindPart(i)?.Copy ?? item)];
        if (AreSame(ofFilters, before) || !CanWriteItems(original, draft))
        {
            return;
        }

        // An item that the filters have kept or moved stays the caller's own.
        var positions = before.Index().ToLookup(static entry => entry.Item, static entry => entry.Index, Sameness);
        var added = Array.FindAll(ofFilters, item => !positions.Contains(item));
        var lostValues = ofDraft.Where((item, i) => !kept.Contains(before[i]) && link.FindPart(i)?.HasMoreThan(item) == true);
        _losesValues |= added.Length > 0 && lostValues.Any();
        _newValues.AddRange(added);

        WriteItems(draft, Arrange(ofDraft));
        var arranged = Arrange(ofCaller);
        _writes.Add(new CallerWrite(
            Make: () => WriteItems(original, arranged),
            IsIntact: () => AreSame(ReadItems(original), arranged),
            Undo: () => WriteItems(original, ofCaller)));

        object?[] Arrange(object?[] own) => [.. ofFilters.Select(item => positions.Contains(item) ? own[positions[item].First()] : item)];
    }

    /// <summary>The caller must not get a copy in place of its own object, and an iterator must not be read again.</summary>
    private bool HoldCopiesOrIterators(ArgumentLink arguments)
    {
        var held = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var unread = new Stack<object?>(_newValues);
        while (unread.TryPop(out var value))
        {
            if (value is IEnumerator)
            {
                return true;
            }

            if (value is not null && !IsScalar(value) && held.Add(value))
            {
                ReadParts(value, value).ToList().ForEach(pair => unread.Push(pair.OfCopy));
            }
        }

        return held.Count > 0 && arguments.HasCopyIn(held);
    }

    private sealed record CallerWrite(Action Make, Func<bool> IsIntact, Action Undo);
}
