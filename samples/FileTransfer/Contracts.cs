using System.ComponentModel.DataAnnotations;
using RpcNet;

namespace FileTransfer;

[RpcService("files.v1.Documents")]
public interface IDocuments
{
    /// <summary>Stores a file. The caller chooses the id, so a second try replaces the first.</summary>
    [RpcMethod(Idempotent = true)]
    Task UploadAsync(Guid id, [Length(1, 255)] string name, Stream content, CancellationToken cancellationToken = default);

    /// <summary>Reports the conversion in percent. It only derives a result, as a cache does, so a link may start it.</summary>
    [RpcMethod(ReadOnly = true)]
    IAsyncEnumerable<int> ConvertAsync(Guid id, [RpcResume, Range(0, 100)] int done = 0, CancellationToken cancellationToken = default);

    /// <summary>Opens the result, from the byte that a browser or RpcNet asks for.</summary>
    [RpcMethod(ReadOnly = true)]
    Task<Stream> DownloadAsync(Guid id, [RpcResume] long offset = 0, CancellationToken cancellationToken = default);
}
