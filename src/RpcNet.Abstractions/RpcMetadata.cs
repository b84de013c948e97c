using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace RpcNet;

/// <summary>
/// Key-value pairs that are sent with a call, like HTTP headers. Keys consist of ASCII letters, digits, '-', '_' and '.'. They aren't
/// case-sensitive and are sent in lower case. A value is text, or bytes if the key ends with "-bin". A key can have several values, and the
/// order is kept. A value that a filter adds replaces the values of that key that this process has received. Not safe for concurrent writes.
/// </summary>
public sealed class RpcMetadata : IReadOnlyCollection<KeyValuePair<string, RpcMetadataValue>>
{
    private readonly bool _frozen;

    /// <summary>Entries never change within an array, so a snapshot can share it.</summary>
    private KeyValuePair<string, RpcMetadataValue>[] _entries;
    private RpcMetadata? _snapshot;

    /// <summary>How many of the first entries came from a caller. An added value replaces the caller's values of its key.</summary>
    private int _received;

    /// <summary>Creates an empty collection.</summary>
    public RpcMetadata()
        : this([], count: 0, frozen: false)
    {
    }

    private RpcMetadata(KeyValuePair<string, RpcMetadataValue>[] entries, int count, bool frozen)
    {
        _entries = entries;
        Count = count;
        _frozen = frozen;
    }

    /// <summary>An empty collection that can't be changed.</summary>
    public static RpcMetadata Empty { get; } = new([], count: 0, frozen: true);

    /// <inheritdoc/>
    public int Count { get; private set; }

    /// <summary>The keys that a server leaves out when it sends a fault with these trailers; null for none.</summary>
    internal HashSet<string>? WithheldKeys { get; set; }

    private ArraySegment<KeyValuePair<string, RpcMetadataValue>> Entries => new(_entries, 0, Count);

    /// <summary>The first value of a key; null if there is none, or if it's binary.</summary>
    public string? this[string key] => TryGet(key, out var value) ? value.Text : null;

    /// <summary>Adds a text value.</summary>
    /// <exception cref="ArgumentException">The key is invalid or ends with "-bin".</exception>
    public void Add(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        Add(key, new RpcMetadataValue(value));
    }

    /// <summary>Adds a binary value. The key must end with "-bin".</summary>
    /// <exception cref="ArgumentException">The key is invalid or doesn't end with "-bin".</exception>
    public void Add(string key, ReadOnlyMemory<byte> value) => Add(key, new RpcMetadataValue(value));

    /// <summary>Finds the first value of a key.</summary>
    public bool TryGet(string key, [MaybeNullWhen(false)] out RpcMetadataValue value)
    {
        foreach (var entry in Entries)
        {
            if (string.Equals(entry.Key, key, StringComparison.OrdinalIgnoreCase))
            {
                value = entry.Value;
                return true;
            }
        }

        value = default;
        return false;
    }

    /// <summary>Returns the approximate size on the wire: the bytes of keys and values, plus 8 for each entry.</summary>
    public int GetByteCount()
    {
        var total = 0;
        foreach (var (key, value) in Entries)
        {
            total += key.Length + value.ByteCount + 8;
        }

        return total;
    }

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, RpcMetadataValue>> GetEnumerator() => Entries.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns the entries of both collections. A key that both have gets the values of the second.</summary>
    internal static RpcMetadata Join(RpcMetadata first, RpcMetadata second)
    {
        if (first == Empty || second == Empty)
        {
            return first == Empty ? second : first;
        }

        KeyValuePair<string, RpcMetadataValue>[] both = [.. first.Where(entry => !second.TryGet(entry.Key, out _)), .. second];
        return new RpcMetadata(both, both.Length, frozen: false);
    }

    /// <summary>Returns the entries as they are now. The result can't be changed.</summary>
    internal RpcMetadata TakeSnapshot()
    {
        if (Count == 0)
        {
            return Empty;
        }

        if (_snapshot is { } last && last.Count == Count)
        {
            return last;
        }

        // Bytes can change in place.
        return Array.Exists(_entries, static entry => entry is { Key: not null, Value.IsBinary: true })
            ? new RpcMetadata([.. this.Select(CopyBytes)], Count, frozen: true)
            : _snapshot = new RpcMetadata(_entries, Count, frozen: true);

        static KeyValuePair<string, RpcMetadataValue> CopyBytes(KeyValuePair<string, RpcMetadataValue> entry) =>
            entry.Value.IsBinary ? new(entry.Key, new RpcMetadataValue(entry.Value.Bytes.ToArray())) : entry;
    }

    /// <summary>Notes how many of the first entries came from a caller.</summary>
    internal void MarkReceived(int count) => _received = count;

    /// <summary>Returns a collection with the same entries, which can be changed.</summary>
    internal RpcMetadata Copy() => new([.. Entries], Count, frozen: false) { _received = _received };

    private void RemoveReceived(string key)
    {
        KeyValuePair<string, RpcMetadataValue>[] kept = [.. Entries.Where((entry, index) => index >= _received || entry.Key != key)];
        _received -= Count - kept.Length;
        _entries = kept;
        _snapshot = null;
        Count = kept.Length;
    }

    private void Add(string key, RpcMetadataValue value)
    {
        if (_frozen)
        {
            throw new InvalidOperationException("RpcMetadata.Empty can't be changed. Create a new RpcMetadata.");
        }

        ArgumentException.ThrowIfNullOrEmpty(key);
        var hasUpperCase = false;
        foreach (var c in key)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('-' or '_' or '.'))
            {
                throw new ArgumentException(
                    $"'{key}' isn't a valid metadata key. Use only ASCII letters, digits, '-', '_' and '.'.", nameof(key));
            }

            hasUpperCase |= char.IsAsciiLetterUpper(c);
        }

        if (hasUpperCase)
        {
            key = key.ToLowerInvariant();
        }

        if (key.EndsWith("-bin", StringComparison.Ordinal) != value.IsBinary)
        {
            throw new ArgumentException($"'{key}': binary values, and only they, have keys that end in \"-bin\".", nameof(key));
        }

        if (_received > 0 && TryGet(key, out _))
        {
            RemoveReceived(key);
        }

        if (Count == _entries.Length)
        {
            Array.Resize(ref _entries, Math.Max(2, 2 * Count));
        }

        _entries[Count] = new(key, value);
        Count++;
    }
}

/// <summary>A metadata value: text or bytes.</summary>
public readonly struct RpcMetadataValue
{
    private readonly ReadOnlyMemory<byte> _bytes;

    /// <summary>Creates a text value.</summary>
    public RpcMetadataValue(string text) => Text = text;

    /// <summary>Creates a binary value.</summary>
    public RpcMetadataValue(ReadOnlyMemory<byte> bytes) => _bytes = bytes;

    /// <summary>The text; null for a binary value.</summary>
    public string? Text { get; }

    /// <summary>The bytes; empty for a text value.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Whether the value is binary.</summary>
    public bool IsBinary => Text is null;

    /// <summary>The size in bytes. Text counts as UTF-8.</summary>
    public int ByteCount => Text is { } text ? Encoding.UTF8.GetByteCount(text) : _bytes.Length;

    /// <inheritdoc/>
    public override string ToString() => Text ?? Convert.ToBase64String(_bytes.Span);
}
