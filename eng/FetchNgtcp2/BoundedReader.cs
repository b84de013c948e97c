namespace FetchNgtcp2;

/// <summary>Keeps a source from filling the memory, since its content is verified only after it's unpacked.</summary>
internal static class BoundedReader
{
    // A library has less than 1 MiB. The tool's package, the largest one that has the libraries, has a few MiB.
    private const int MaxMebibytes = 64;

    public static async Task<byte[]> ReadAsync(Stream stream, string name, CancellationToken token = default)
    {
        var content = new MemoryStream();
        var buffer = new byte[ushort.MaxValue];
        while (await stream.ReadAsync(buffer, token) is > 0 and var count)
        {
            content.Write(buffer, 0, count);
            if (content.Length > MaxMebibytes * 1024 * 1024)
            {
                throw new SourceException($"{name} is larger than {MaxMebibytes} MiB");
            }
        }

        return content.ToArray();
    }

    public static async Task<byte[]> ReadFileAsync(string file)
    {
        await using var stream = File.OpenRead(file);
        return await ReadAsync(stream, Path.GetFileName(file));
    }
}
