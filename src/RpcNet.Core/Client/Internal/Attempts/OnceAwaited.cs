using System.Threading.Tasks.Sources;

namespace RpcNet.Client.Internal;

/// <summary>A pooled object whose completion is an <see cref="OnceAwaited{T}"/>.</summary>
internal interface IOnceAwaited
{
    /// <summary>Calls <see cref="OnceAwaited{T}.Resume"/>.</summary>
    void Resume();
}

/// <summary>
/// The completion of a pooled call, which may be awaited only once. Code that reads the result too early or twice gets an exception that
/// explains the mistake. The call itself, and the code that awaits it correctly, aren't affected.
/// </summary>
/// <remarks>
/// <see cref="ManualResetValueTaskSourceCore{T}"/> alone doesn't protect a pooled object. If the result is read too early, the object
/// returns to the pool and completes an unrelated call, and a second await crashes the process.
/// </remarks>
internal struct OnceAwaited<T>
{
    // The phases that _state holds in addition to the version: not awaited yet; awaited; continuation running; result read.
    private const int Fresh = 0;
    private const int Awaited = 1;
    private const int Resumed = 2;
    private const int Read = 3;
    private const int PhaseMask = 3;
    private const int PhaseBits = 2;

    private ManualResetValueTaskSourceCore<T> _core;
    private Action<object?>? _continuation;
    private object? _continuationState;
    private int _state;

    public readonly short Version => _core.Version;

    public void SetResult(T result) => _core.SetResult(result);

    public void SetException(Exception error) => _core.SetException(error);

    /// <summary>
    /// Doesn't throw for an outdated version: the await then calls <see cref="Claim"/>, which throws an exception that explains the
    /// mistake.
    /// </summary>
    public readonly ValueTaskSourceStatus GetStatus(short token) =>
        token == _core.Version ? _core.GetStatus(token) : ValueTaskSourceStatus.Faulted;

    /// <summary>Gives the caller the exclusive right to call <see cref="GetResult"/> and <see cref="Reset"/>.</summary>
    /// <exception cref="InvalidOperationException">
    /// The call hasn't finished, is awaited elsewhere, or its result has already been read.
    /// </exception>
    public void Claim(short token, string method)
    {
        var version = (ushort)token << PhaseBits;
        var state = Volatile.Read(ref _state);
        if ((state & ~PhaseMask) == version && (state & PhaseMask) != Read)
        {
            if ((state & PhaseMask) == Awaited || _core.GetStatus(token) == ValueTaskSourceStatus.Pending)
            {
                throw new InvalidOperationException(
                    $"{method} hasn't finished, so it has no result yet. Await the call, but only once. "
                    + "To block on it or to await it several times, call AsTask() first and use the task.");
            }

            if (Interlocked.CompareExchange(ref _state, version | Read, state) == state)
            {
                return;
            }
        }

        throw new InvalidOperationException(
            "The result of this call has already been read. A ValueTask can be awaited only once. To await a call several times, call AsTask() first and use the task.");
    }

    /// <summary>The result, or the call's exception. Call <see cref="Claim"/> first.</summary>
    public T GetResult(short token) => _core.GetResult(token);

    public void OnCompleted(
        IOnceAwaited owner, Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        var version = (ushort)token << PhaseBits;
        if (Interlocked.CompareExchange(ref _state, version | Awaited, version | Fresh) == (version | Fresh))
        {
            _continuation = continuation;
            _continuationState = state;
            _core.OnCompleted(static owner => ((IOnceAwaited)owner!).Resume(), owner, token, flags);
            return;
        }

        // An exception would crash the process, since an await calls this method outside the awaiting method. So the second await resumes
        // immediately, and Claim throws.
        var refusal = default(ManualResetValueTaskSourceCore<bool>);
        refusal.SetResult(false);
        refusal.OnCompleted(continuation, state, refusal.Version, flags);
    }

    /// <summary>
    /// Runs the continuation. The result may be read only from now on: until here, the completion still used this object.
    /// </summary>
    public void Resume()
    {
        var (continuation, state) = (_continuation!, _continuationState);
        (_continuation, _continuationState) = (null, null);
        Volatile.Write(ref _state, (_state & ~PhaseMask) | Resumed);
        continuation(state);
    }

    /// <summary>Prepares for the next call.</summary>
    public void Reset()
    {
        _core.Reset();
        Volatile.Write(ref _state, (ushort)_core.Version << PhaseBits);
    }
}
