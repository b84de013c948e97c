using RpcNet;

namespace FileTransfer;

[RpcService("files.v1.Files")]
public interface IFiles
{
    Task UploadAsync(string name, Stream content, CancellationToken cancellationToken = default);

    ValueTask<long> GetLengthAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Opens a file for reading.</summary>
    /// <param name="name">The file's name.</param>
    /// <param name="offset">
    /// The number of bytes that the caller already has. Because of [RpcResume], RpcNet counts on from there: if the server is lost, the client
    /// asks another one for the rest.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<Stream> OpenAsync(string name, [RpcResume] long offset = 0, CancellationToken cancellationToken = default);
}
