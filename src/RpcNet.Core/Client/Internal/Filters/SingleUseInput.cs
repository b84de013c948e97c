namespace RpcNet.Client.Internal;

/// <summary>The input of a streaming call. A filter that retries must not send what's left of it as if that were all.</summary>
internal sealed class SingleUseInput<T>(IAsyncEnumerable<T> items) : IAsyncEnumerable<T>
{
    private readonly IAsyncEnumerable<T> _items = items ?? throw new ArgumentNullException(nameof(items));
    private volatile bool _isRead;

    public void ThrowIfRead(RpcMethod method)
    {
        if (_isRead)
        {
            throw new InvalidOperationException(
                $"A filter has called next again, but the call has already read from the input of {method.FullName}. "
                + "Retry only unary calls in a filter.");
        }
    }

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        _isRead = true;
        return _items.GetAsyncEnumerator(cancellationToken);
    }
}
