namespace RpcNet;

/// <summary>
/// Carries what a site's filters add to the call of an outside caller. It replaces the caller's values. Because it may hold the site's
/// credentials, it travels under other keys, and the server keeps it from its authenticators.
/// </summary>
internal static class SiteMetadata
{
    /// <summary>No outside caller can send a key that begins with "grpc-".</summary>
    private const string Prefix = "grpc-rpcnet-site-";

    /// <summary>Returns the metadata as the filters have left it, but with the caller's own values in the standard keys of credentials.</summary>
    public static RpcMetadata KeepCredentials(RpcMetadata outside, RpcMetadata filtered)
    {
        var kept = filtered.Only(static key => !IsCredential(key));
        kept.AddAll(outside.Where(static entry => IsCredential(entry.Key)));
        return kept;
    }

    /// <summary>Returns what is sent: the caller's values under their keys, and those that replace them under marked keys.</summary>
    public static RpcMetadata Write(RpcMetadata outside, RpcMetadata filtered)
    {
        var before = outside.ToLookup(static entry => entry.Key);
        var sent = new RpcMetadata();
        foreach (var entries in filtered.GroupBy(static entry => entry.Key))
        {
            sent.AddAll(before[entries.Key]);
            if (!TextsOf(entries).SequenceEqual(TextsOf(before[entries.Key])))
            {
                sent.AddAll(entries.Select(static entry => KeyValuePair.Create(Prefix + entry.Key, entry.Value)));
            }
        }

        return sent;
    }

    /// <summary>Returns the metadata of the call, and the part of it that the caller has sent; null for that if the site has added nothing.</summary>
    public static (RpcMetadata All, RpcMetadata? Outside) Read(RpcMetadata sent)
    {
        var added = sent.Where(static entry => IsMarked(entry.Key))
            .Select(static entry => KeyValuePair.Create(entry.Key[Prefix.Length..], entry.Value))
            .ToList();
        if (added.Count == 0)
        {
            return (sent, null);
        }

        var replaced = added.Select(static entry => entry.Key).ToHashSet();
        var outside = sent.Only(key => !IsMarked(key) && !replaced.Contains(key));
        var all = outside.Copy();
        all.AddAll(added);
        return (all, outside);
    }

    private static IEnumerable<string> TextsOf(IEnumerable<KeyValuePair<string, RpcMetadataValue>> entries) =>
        entries.Select(static entry => entry.Value.ToString());

    /// <summary>The rest of the key must be a valid key for the same kind of value.</summary>
    private static bool IsMarked(string key) => key.StartsWith(Prefix, StringComparison.Ordinal) && key[Prefix.Length..] is not ("" or "bin");

    private static bool IsCredential(string key) => key is "authorization" or "api-key" or "x-api-key";
}
