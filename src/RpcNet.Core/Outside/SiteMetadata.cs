namespace RpcNet;

/// <summary>
/// Carries what a site's filters add to the call of an outside caller. It replaces the caller's values. Because it may hold the site's
/// credentials, it travels under marked keys, also when a server forwards it, and each server keeps it from its authenticators.
/// </summary>
internal static class SiteMetadata
{
    /// <summary>No outside caller can send a key that begins with "grpc-rpcnet-".</summary>
    private const string Prefix = "grpc-rpcnet-site-";

    /// <summary>Returns the options of an outside call after its filters. The standard keys of credentials keep the caller's values.</summary>
    public static RpcCallOptions Apply(RpcCallOptions outside, RpcMetadata filtered)
    {
        var metadata = filtered.Only(static key => !IsCredential(key));
        metadata.AddAll(outside.Metadata.Where(static entry => IsCredential(entry.Key)));
        var before = ToTexts(outside.Metadata);
        var changed = ToTexts(metadata).Where(values => !values.SequenceEqual(before[values.Key])).Select(static values => values.Key);
        return outside with { Metadata = metadata, SiteKeys = [.. changed] };
    }

    /// <summary>Returns the options of a nested call that forwards some of a site's keys.</summary>
    public static RpcCallOptions Forward(RpcCallOptions options, IEnumerable<string>? siteKeys) =>
        siteKeys is null ? options : options with { SiteKeys = [.. siteKeys] };

    /// <summary>Returns the metadata as it's sent.</summary>
    public static RpcMetadata Write(RpcMetadata metadata, HashSet<string> siteKeys)
    {
        var sent = new RpcMetadata();
        sent.AddAll(metadata.Select(entry => siteKeys.Contains(entry.Key) ? new(Prefix + entry.Key, entry.Value) : entry));
        return sent;
    }

    /// <summary>Returns the metadata of a received call, and the keys that a site has set; null for none.</summary>
    public static (RpcMetadata Metadata, HashSet<string>? SiteKeys) Read(RpcMetadata sent)
    {
        if (!sent.Any(static entry => IsMarked(entry.Key)))
        {
            return (sent, null);
        }

        var metadata = new RpcMetadata();
        metadata.AddAll(sent.Select(static entry => IsMarked(entry.Key) ? new(entry.Key[Prefix.Length..], entry.Value) : entry));
        return (metadata, [.. sent.Select(static entry => entry.Key).Where(IsMarked).Select(static key => key[Prefix.Length..])]);
    }

    private static ILookup<string, string> ToTexts(RpcMetadata metadata) =>
        metadata.ToLookup(static entry => entry.Key, static entry => entry.Value.ToString());

    /// <summary>The rest of the key must be a valid key for the same kind of value.</summary>
    private static bool IsMarked(string key) => key.StartsWith(Prefix, StringComparison.Ordinal) && key[Prefix.Length..] is not ("" or "bin");

    private static bool IsCredential(string key) => key is "authorization" or "api-key" or "x-api-key";
}
