using System.Threading.Tasks.Sources;

namespace RpcNet.Grpc.Calls;

/// <summary>
/// Passes the messages that gRPC code writes to RpcNet, which enumerates them. A write completes when the reader asks for the next message. So
/// the message is serialized by then and the writer may change it, and a slow peer slows the writer.
/// </summary>
/// <remarks>One writer and one reader can use it concurrently. The reader continues on the writer's thread, but never the other way round.</remarks>
internal sealed class Handoff<T> : IAsyncEnumerable<T>, IAsyncEnumerator<T>, IValueTaskSource<bool>
{
    private readonly Lock _gate = new();
    private ManualResetValueTaskSourceCore<bool> _reader;
    private TaskCompletionSource<bool>? _writer;
    private CancellationTokenRegistration _registration;
    private Exception? _error;
    private bool _isReaderWaiting;
    private bool _isWriting;
    private bool _isTaken;
    private bool _wasSent;
    private bool _isCompleted;
    private bool _isClosed;

    public T Current { get; private set; } = default!;

    /// <returns>False if the reader has gone.</returns>
    /// <exception cref="InvalidOperationException">The stream is complete, or another write is in progress.</exception>
    public ValueTask<bool> WriteAsync(T message)
    {
        bool wakes;
        lock (_gate)
        {
            if (_isCompleted || _isWriting)
            {
                throw new InvalidOperationException(
                    _isCompleted ? "Can't write the message because the stream is complete." : "Can't write the message because the previous write is in progress.");
            }

            if (_isClosed)
            {
                return new(false);
            }

            wakes = _isTaken = _isReaderWaiting;
            (Current, _isWriting, _isReaderWaiting) = (message, true, false);
        }

        if (wakes)
        {
            _reader.SetResult(true);
        }

        lock (_gate)
        {
            return _isWriting ? new((_writer = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task) : new(_wasSent);
        }
    }

    /// <summary>Ends the stream after a write in progress.</summary>
    public void Complete()
    {
        bool wakes;
        lock (_gate)
        {
            (wakes, _isReaderWaiting, _isCompleted) = (_isReaderWaiting, false, true);
        }

        if (wakes)
        {
            _reader.SetResult(false);
        }
    }

    /// <summary>Refuses all writes from now on, and ends the enumeration with a cancellation.</summary>
    public void Close(CancellationToken reason = default)
    {
        Exception? error;
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _error = new OperationCanceledException(reason);
            (error, _isReaderWaiting, _isClosed) = (_isReaderWaiting ? _error : null, false, true);
            if (!_isTaken)
            {
                EndWrite(wasSent: false);
            }
        }

        if (error is not null)
        {
            _reader.SetException(error);
        }
    }

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        _registration = cancellationToken.UnsafeRegister(static (self, token) => ((Handoff<T>)self!).Close(token), this);
        return this;
    }

    public ValueTask<bool> MoveNextAsync()
    {
        lock (_gate)
        {
            if (_isTaken)
            {
                EndWrite(wasSent: true);
            }

            _isTaken = _isWriting;
            if (_isWriting || _isCompleted || _isClosed)
            {
                return _error is null ? new(_isWriting) : ValueTask.FromException<bool>(_error);
            }

            _reader.Reset();
            _isReaderWaiting = true;
            return new(this, _reader.Version);
        }
    }

    public ValueTask DisposeAsync()
    {
        _registration.Unregister();
        Close();
        lock (_gate)
        {
            EndWrite(wasSent: false);
        }

        return ValueTask.CompletedTask;
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _reader.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _reader.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _reader.OnCompleted(continuation, state, token, flags);

    private void EndWrite(bool wasSent)
    {
        if (_isWriting)
        {
            (Current, _isWriting, _isTaken, _wasSent) = (default!, false, false, wasSent);
            _writer?.SetResult(wasSent);
            _writer = null;
        }
    }
}
