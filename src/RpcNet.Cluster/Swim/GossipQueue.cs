namespace RpcNet.Cluster.Swim;

/// <summary>
/// Updates that are still to be sent, at most one for each member. Those that were sent the fewest times go first; among equals
/// those about failures, suspicions and departures, and then the newest.
/// </summary>
internal sealed class GossipQueue
{
    private readonly Dictionary<NodeId, Item> _items = [];
    private readonly List<List<Item>> _levels = [];
    private readonly List<Item> _skipped = [];
    private readonly List<Item> _taken = [];
    private int _slots;

    public int Count => _items.Count;

    public void Add(MemberUpdate update)
    {
        Remove(update.Subject.Id);

        var item = new Item(update, update.State == MemberState.Alive ? 1 : 0);
        _items[update.Subject.Id] = item;
        Push(item);
    }

    /// <summary>The update about a member, or null when there is none.</summary>
    public MemberUpdate? Find(NodeId id) => _items.TryGetValue(id, out var item) ? item.Update : null;

    public void Remove(NodeId id)
    {
        if (_items.Remove(id, out var old))
        {
            old.Replaced = true;
        }
    }

    /// <summary>
    /// Takes updates that fit into <paramref name="bytes"/> and counts them as sent. An update that never fits, because its member has larger tags
    /// than this node may have, is sent alone.
    /// </summary>
    /// <returns>The bytes left.</returns>
    public int Take(int bytes, int limit, List<MemberUpdate> into)
    {
        var whole = bytes;
        for (var level = 0; level < _levels.Count && bytes > 0 && _items.Count > 0; level++)
        {
            var list = _levels[level];
            while (list.Count > 0 && _skipped.Count < 8)
            {
                var item = list[^1];
                list.RemoveAt(list.Count - 1);
                _slots--;
                if (item.Replaced)
                {
                    continue;
                }

                if (item.Update.WireSize > bytes && (into.Count > 0 || item.Update.WireSize <= whole))
                {
                    _skipped.Add(item);
                    continue;
                }

                bytes -= item.Update.WireSize;
                into.Add(item.Update);
                _taken.Add(item);
            }

            for (var i = _skipped.Count - 1; i >= 0; i--)
            {
                list.Add(_skipped[i]);
                _slots++;
            }

            _skipped.Clear();
        }

        foreach (var item in _taken)
        {
            item.Level += 2;
            if (item.Level / 2 >= limit)
            {
                _items.Remove(item.Update.Subject.Id);
                item.Replaced = true;
            }
            else
            {
                Push(item);
            }
        }

        _taken.Clear();
        return bytes;
    }

    private void Push(Item item)
    {
        while (_levels.Count <= item.Level)
        {
            _levels.Add([]);
        }

        _levels[item.Level].Add(item);
        if (++_slots > (2 * _items.Count) + 64)
        {
            // Replaced updates are removed when they are found. A queue that is rarely drained must not grow by them.
            _slots = 0;
            foreach (var list in _levels)
            {
                list.RemoveAll(static i => i.Replaced);
                _slots += list.Count;
            }
        }
    }

    private sealed class Item(MemberUpdate update, int level)
    {
        public MemberUpdate Update { get; } = update;

        /// <summary>Twice the number of times that it was sent, plus one for members that are alive.</summary>
        public int Level { get; set; } = level;

        public bool Replaced { get; set; }
    }
}
