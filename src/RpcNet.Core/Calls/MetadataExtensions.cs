namespace RpcNet;

internal static class MetadataExtensions
{
    /// <summary>Returns a collection with the entries of some keys.</summary>
    public static RpcMetadata Only(this RpcMetadata metadata, Func<string, bool> hasKey)
    {
        var kept = new RpcMetadata();
        kept.AddAll(metadata.Where(e => hasKey(e.Key)));
        return kept;
    }

    /// <summary>Whether this process may pass on a trailer of a fault. An agent's fault withholds some.</summary>
    public static bool MayPassOn(this RpcFaultException fault, string key) => fault.Trailers.WithheldKeys?.Contains(key) != true;

    /// <summary>Adds all entries of another collection.</summary>
    public static void AddAll(this RpcMetadata metadata, IEnumerable<KeyValuePair<string, RpcMetadataValue>> added)
    {
        foreach (var (key, value) in added)
        {
            if (value.Text is { } text)
            {
                metadata.Add(key, text);
            }
            else
            {
                metadata.Add(key, value.Bytes);
            }
        }
    }
}
