namespace RpcNet.Client.Internal;

/// <summary>The input of a streaming call. A filter that retries must not send what's left of it as if that were all.</summary>
internal sealed class SingleUseInput<T>(IAsyncEnumerable<T> items) : IAsyncEnumerable<T>, IStreamInput
{
    private readonly IAsyncEnumerable<T> _items = items ?? throw new ArgumentNullException(nameof(items));
    private volatile bool _isRead;
    private bool _isLent;

    public StreamInfo? Info => (_items as IStreamInput)?.Info;

    public bool CanRepeat => _items is IStreamInput { CanRepeat: true };

    /// <summary>Gives the input to the call of one <c>next</c>, which may begin to read it at any time.</summary>
    public void Lend(RpcMethod method)
    {
        if (Interlocked.Exchange(ref _isLent, true))
        {
            throw new InvalidOperationException(
                $"A filter has called next again, but an earlier call has the input of {method.FullName}. Retry only unary calls in a filter.");
        }
    }

    /// <summary>Called when that call has ended. Another one can have the input if it's unread, or can be read again.</summary>
    public void TakeBack() => Volatile.Write(ref _isLent, _isRead && !CanRepeat);

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        _isRead = true;
        return _items.GetAsyncEnumerator(cancellationToken);
    }
}
