namespace FileTransfer;

internal static class Downloader
{
    /// <summary>Downloads a file, or what is missing of it if an earlier download was interrupted. Reports the progress in percent.</summary>
    public static async IAsyncEnumerable<long> DownloadAsync(this IFiles files, string name, string path)
    {
        var length = await files.GetLengthAsync(name);
        await using var file = File.Open(path, FileMode.Append);
        await using var content = await files.OpenAsync(name, offset: file.Length);

        // Without progress, this would be content.CopyToAsync(file).
        var buffer = new byte[512 * 1024];
        while (await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false) is > 0 and var count)
        {
            await file.WriteAsync(buffer.AsMemory(0, count));
            yield return 100 * file.Position / length;
        }
    }
}
