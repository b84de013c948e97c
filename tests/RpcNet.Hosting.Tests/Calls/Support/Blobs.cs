using System.Runtime.CompilerServices;

namespace RpcNet.Hosting.Tests.Calls.Support;

internal sealed class Blobs : IBlobs
{
    public Func<long, Stream> Get { get; set; } = static _ => Stream.Null;

    public Func<Stream, Task> Put { get; set; } = static content => content.CopyToAsync(Stream.Null);

    public Task<Stream> GetAsync(CancellationToken cancellationToken) => Task.FromResult(Get(0));

    public ValueTask<Stream> ResumeAsync(long offset, CancellationToken cancellationToken) => new(Get(offset));

    public Task PutAsync(Stream content, CancellationToken cancellationToken) => Put(content);

    public Task<Stream?> EchoAsync(Stream? content, CancellationToken cancellationToken) => Task.FromResult(content);

    public ValueTask<string> QuoteAsync(string before, Stream content, string after, CancellationToken cancellationToken)
    {
        using var reader = new StreamReader(content);
        return new(before + reader.ReadToEnd() + after);
    }

    public async IAsyncEnumerable<int> SplitAsync(Stream content, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var one = new byte[1]; await content.ReadAsync(one, cancellationToken) > 0;)
        {
            yield return one[0];
        }
    }

    public async ValueTask<Stream?> JoinAsync(IAsyncEnumerable<int> bytes, CancellationToken cancellationToken) =>
        new MemoryStream(await bytes.Select(static b => (byte)b).ToArrayAsync(cancellationToken));
}
