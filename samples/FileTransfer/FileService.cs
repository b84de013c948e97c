using RpcNet;

namespace FileTransfer;

/// <summary>Serves the files of a folder.</summary>
internal sealed class FileService(string folder, Action onDownload) : IFiles
{
    public async Task UploadAsync(string name, Stream content, CancellationToken cancellationToken)
    {
        await using var file = Locate(name).Create();
        await content.CopyToAsync(file, cancellationToken);
    }

    public ValueTask<long> GetLengthAsync(string name, CancellationToken cancellationToken) => new(Find(name).Length);

    public ValueTask<Stream> OpenAsync(string name, long offset, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        onDownload();

        // RpcNet disposes the stream when the call ends.
        var file = Find(name).OpenRead();
        file.Position = offset;
        return new(file);
    }

    private FileInfo Find(string name) =>
        Locate(name) is { Exists: true } file ? file : throw new RpcFaultException(RpcStatusCode.NotFound, $"There's no file '{name}'.");

    // Without its path, a name such as "../secret" can't lead out of the folder.
    private FileInfo Locate(string name) => new(Path.Combine(folder, Path.GetFileName(name)));
}
