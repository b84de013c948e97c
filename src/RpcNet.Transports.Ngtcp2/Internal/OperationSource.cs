using System.Threading.Tasks.Sources;
using RpcNet.Threading;

namespace RpcNet.Transports.Ngtcp2.Internal;

/// <summary>
/// A reusable awaitable for an operation that is pending at most once at a time. After a result, the waiting code
/// continues through the <see cref="InlineDispatcher"/> or on the thread pool. After a failure, it continues on the
/// pool. The owner ensures, under its lock, that each operation is completed once.
/// </summary>
internal sealed class OperationSource<T> : IValueTaskSource<T>, IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<T> _core;
    private CancellationTokenRegistration _registration;
    private T? _result;

    // Whether code waits that has no context of its own to continue on.
    private volatile bool _continuesAnywhere;

    /// <summary>Starts the next operation and returns its token.</summary>
    public short Arm()
    {
        _core.Reset();
        _continuesAnywhere = false;
        return _core.Version;
    }

    /// <summary>Calls <paramref name="callback"/> on cancellation, until the result is taken.</summary>
    public void Register(Action<object?, CancellationToken> callback, object state, CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            _registration = cancellationToken.UnsafeRegister(callback, state);
        }
    }

    /// <param name="result">The operation's result.</param>
    /// <param name="inline">Whether the continuation runs now, on this thread.</param>
    public void SetResult(T result, bool inline = false)
    {
        _result = result;
        var isKept = !inline && _continuesAnywhere && InlineDispatcher.TryAddStream(this);
        if (!isKept)
        {
            Complete(inline);
        }
    }

    void IThreadPoolWorkItem.Execute() => Complete(inline: true);

    public void SetException(Exception exception)
    {
        _core.RunContinuationsAsynchronously = true;
        _core.SetException(exception);
    }

    public T GetResult(short token)
    {
        _registration.Dispose();
        _registration = default;
        return _core.GetResult(token);
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        // Set first, because the continuation may have started the next operation by the time the core returns.
        var usesContext = (flags & ValueTaskSourceOnCompletedFlags.UseSchedulingContext) != 0;
        _continuesAnywhere = !usesContext || SynchronizationContext.Current is null;
        _core.OnCompleted(continuation, state, token, flags);
    }

    private void Complete(bool inline)
    {
        var result = _result!;
        _result = default;
        _core.RunContinuationsAsynchronously = !inline;
        _core.SetResult(result);
    }
}
