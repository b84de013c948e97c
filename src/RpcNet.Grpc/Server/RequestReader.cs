using Grpc.Core;

namespace RpcNet.Grpc.Server;

/// <summary>The request stream that a gRPC handler reads. After a read whose token was cancelled, the next one gets the message.</summary>
internal sealed class RequestReader<T>(IAsyncEnumerable<T> messages) : IAsyncStreamReader<T>
{
    // It holds nothing that must be freed, and couldn't be disposed while a read is pending.
    private readonly IAsyncEnumerator<T> _messages = messages.GetAsyncEnumerator();
    private Task<bool>? _pending;

    public T Current { get; private set; } = default!;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var hasMessage = await (_pending ??= _messages.MoveNextAsync().AsTask()).WaitAsync(cancellationToken).ConfigureAwait(false);
        (_pending, Current) = (null, hasMessage ? _messages.Current : default!);
        return hasMessage;
    }
}
