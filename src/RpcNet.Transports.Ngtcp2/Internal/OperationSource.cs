using System.Threading.Tasks.Sources;

namespace RpcNet.Transports.Ngtcp2.Internal;

/// <summary>
/// A reusable awaitable for an operation that is pending at most once at a time. Continuations run on the thread pool, unless
/// <see cref="SetResult"/> is told otherwise. The owner ensures, under its lock, that each operation is completed once.
/// </summary>
internal sealed class OperationSource<T> : IValueTaskSource<T>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<T> _core;
    private CancellationTokenRegistration _registration;

    /// <summary>Starts the next operation and returns its token.</summary>
    public short Arm()
    {
        _core.Reset();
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
        _core.RunContinuationsAsynchronously = !inline;
        _core.SetResult(result);
    }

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

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
