namespace RpcNet;

/// <summary>Keeps a value for each key, for as long as a request uses it. Thread-safe.</summary>
internal sealed class SharedValues<TKey, TValue>(Func<TValue> create)
    where TKey : notnull
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TKey, (TValue Value, int Users)> _entries = [];

    /// <summary>Each call needs one call of <see cref="Release"/>.</summary>
    public TValue Acquire(TKey key)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(key, out var entry))
            {
                entry.Value = create();
            }

            _entries[key] = (entry.Value, entry.Users + 1);
            return entry.Value;
        }
    }

    public void Release(TKey key)
    {
        lock (_gate)
        {
            var (value, users) = _entries[key];
            if (users == 1)
            {
                _entries.Remove(key);
            }
            else
            {
                _entries[key] = (value, users - 1);
            }
        }
    }
}
