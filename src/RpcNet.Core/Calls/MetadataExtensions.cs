namespace RpcNet;

internal static class MetadataExtensions
{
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
