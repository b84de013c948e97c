using System.Runtime.CompilerServices;

namespace RpcNet.Hosting.Tests.Telemetry;

/// <summary>A method of each kind.</summary>
[RpcService("test.v1.Traced")]
public interface ITraced
{
    [RpcMethod(Idempotent = true)]
    ValueTask<string> AskAsync(string text, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<string> DownloadAsync(CancellationToken cancellationToken = default);

    ValueTask<string> UploadAsync(IAsyncEnumerable<int> items, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ConverseAsync(IAsyncEnumerable<int> items, CancellationToken cancellationToken = default);
}

/// <summary>Answers with what the test's function returns. A stream runs it for each of two items.</summary>
internal sealed class Traced(Func<CancellationToken, ValueTask<string>> handle) : ITraced
{
    public static TheoryData<string> Kinds => ["unary", "large", "download", "upload", "converse"];

    /// <summary>Returns the last answer of a call.</summary>
    public static ValueTask<string> CallAsync(ITraced client, string kind)
    {
        var token = TestContext.Current.CancellationToken;
        return kind switch
        {
            "unary" => client.AskAsync("", token),
            "large" => client.AskAsync(new string('x', 100_000), token),
            "download" => client.DownloadAsync(token).LastAsync(token),
            "upload" => client.UploadAsync(AsyncEnumerable.Range(0, 2), token),
            _ => client.ConverseAsync(AsyncEnumerable.Range(0, 2), token).LastAsync(token),
        };
    }

    public ValueTask<string> AskAsync(string text, CancellationToken cancellationToken) => handle(cancellationToken);

    public IAsyncEnumerable<string> DownloadAsync(CancellationToken cancellationToken) => ConverseAsync(AsyncEnumerable.Range(0, 2), cancellationToken);

    public ValueTask<string> UploadAsync(IAsyncEnumerable<int> items, CancellationToken cancellationToken) =>
        ConverseAsync(items, cancellationToken).LastAsync(cancellationToken);

    public async IAsyncEnumerable<string> ConverseAsync(IAsyncEnumerable<int> items, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var _ in items.WithCancellation(cancellationToken))
        {
            await Task.Yield();
            yield return await handle(cancellationToken);
        }
    }
}

/// <summary>Tests that depend on which listeners the process has.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class OwnListeners;
