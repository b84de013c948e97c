namespace RpcNet.Hosting.Tests.Calls.Support;

[RpcService("tests.v1.Blobs")]
public interface IBlobs
{
    Task<Stream> GetAsync(CancellationToken cancellationToken = default);

    ValueTask<Stream> ResumeAsync([RpcResume] long offset = 0, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task PutAsync(Stream content, CancellationToken cancellationToken = default);

    Task<Stream?> EchoAsync(Stream? content, CancellationToken cancellationToken = default);

    ValueTask<string> QuoteAsync(string before, Stream content, string after = "", CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> SplitAsync(Stream content, CancellationToken cancellationToken = default);

    ValueTask<Stream?> JoinAsync(IAsyncEnumerable<int> bytes, CancellationToken cancellationToken = default);
}
