using System.Text;

namespace RpcNet.Diagnostics;

/// <summary>Writes and reads the value of a W3C Baggage header, within that standard's limits (section 3.3.2).</summary>
internal static class BaggageText
{
    public const int MaxEntries = 64;
    public const int MaxBytes = 8192;

    /// <summary>Returns the entries as ASCII text, without those that don't fit; null if none does.</summary>
    public static string? Write(IEnumerable<KeyValuePair<string, string>> entries, int maxBytes)
    {
        var (text, limit, count) = (new StringBuilder(), Math.Min(maxBytes, MaxBytes), 0);
        foreach (var (key, value) in entries.Where(e => e.Key.Length > 0 && e.Key.Length + e.Value.Length < limit))
        {
            var entry = $"{(count == 0 ? "" : ",")}{Uri.EscapeDataString(key)}={Uri.EscapeDataString(value)}";
            if (text.Length + entry.Length <= limit)
            {
                text.Append(entry);
                if (++count == MaxEntries)
                {
                    break;
                }
            }
        }

        return count == 0 ? null : text.ToString();
    }

    /// <summary>Returns the entries without their properties. Skips those that are malformed, repeat a key or exceed the limits.</summary>
    public static OrderedDictionary<string, string> Read(ReadOnlySpan<char> text)
    {
        var entries = new OrderedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var range in text.Split(','))
        {
            if (range.End.Value > MaxBytes || entries.Count == MaxEntries)
            {
                break;
            }

            var entry = text[range];
            entry = entry.IndexOf(';') is var properties and >= 0 ? entry[..properties] : entry;
            if (entry.IndexOf('=') is var at and > 0 && entry[..at].Trim() is { IsEmpty: false } key)
            {
                entries.TryAdd(Uri.UnescapeDataString(key), Uri.UnescapeDataString(entry[(at + 1)..].Trim()));
            }
        }

        return entries;
    }
}
