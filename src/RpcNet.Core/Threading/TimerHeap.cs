namespace RpcNet.Threading;

/// <summary>An entry of a <see cref="TimerHeap"/>.</summary>
internal abstract class TimerEntry
{
    /// <summary>When the timer expires, in the units of the heap's owner; <see cref="ulong.MaxValue"/> is never.</summary>
    public ulong Deadline { get; set; } = ulong.MaxValue;

    /// <summary>The index in the heap, or −1.</summary>
    public int HeapIndex { get; set; } = -1;
}

/// <summary>A binary heap of timers. The entries know their index, so that a deadline changes in O(log n).</summary>
internal sealed class TimerHeap
{
    private TimerEntry[] _entries = new TimerEntry[16];
    private int _count;

    public int Count => _count;

    public ulong Earliest => _count == 0 ? ulong.MaxValue : _entries[0].Deadline;

    public TimerEntry First => _entries[0];

    public void Set(TimerEntry entry, ulong deadline)
    {
        if (entry.HeapIndex >= 0)
        {
            var earlier = deadline < entry.Deadline;
            if (deadline == entry.Deadline)
            {
                return;
            }

            entry.Deadline = deadline;
            if (deadline == ulong.MaxValue)
            {
                Remove(entry);
            }
            else if (earlier)
            {
                Up(entry.HeapIndex);
            }
            else
            {
                Down(entry.HeapIndex);
            }

            return;
        }

        entry.Deadline = deadline;
        if (deadline == ulong.MaxValue)
        {
            return;
        }

        Reserve(_count + 1);
        Place(entry, _count++);
        Up(entry.HeapIndex);
    }

    /// <summary>Makes room, so that <see cref="Set"/> doesn't allocate for up to this many entries.</summary>
    public void Reserve(int count)
    {
        if (count > _entries.Length)
        {
            Array.Resize(ref _entries, count * 2);
        }
    }

    public void Remove(TimerEntry entry)
    {
        var index = entry.HeapIndex;
        if (index < 0)
        {
            return;
        }

        entry.HeapIndex = -1;
        var last = _entries[--_count];
        _entries[_count] = null!;
        if (last == entry)
        {
            return;
        }

        Place(last, index);
        Up(index);
        Down(last.HeapIndex);
    }

    private void Place(TimerEntry entry, int index)
    {
        _entries[index] = entry;
        entry.HeapIndex = index;
    }

    private void Up(int index)
    {
        var entry = _entries[index];
        while (index > 0)
        {
            var parent = (index - 1) >> 1;
            if (_entries[parent].Deadline <= entry.Deadline)
            {
                break;
            }

            Place(_entries[parent], index);
            index = parent;
        }

        Place(entry, index);
    }

    private void Down(int index)
    {
        var entry = _entries[index];
        while (true)
        {
            var child = (index << 1) + 1;
            if (child >= _count)
            {
                break;
            }

            if (child + 1 < _count && _entries[child + 1].Deadline < _entries[child].Deadline)
            {
                child++;
            }

            if (_entries[child].Deadline >= entry.Deadline)
            {
                break;
            }

            Place(_entries[child], index);
            index = child;
        }

        Place(entry, index);
    }
}
