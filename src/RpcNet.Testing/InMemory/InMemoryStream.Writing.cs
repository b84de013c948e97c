using RpcNet.Transports;

namespace RpcNet.Testing.InMemory;

internal sealed partial class InMemoryStream
{
    private const int LargestMessage = 64 * 1024;

    private readonly TaskCompletionSource _writesClosed = new();
    private long _sendCredit;
    private bool _finSent;
    private bool _finAcknowledged;
    private bool _sendEnded;
    private bool _writePending;
    private TransportException? _sendError;
    private Waiter<bool>? _writing;

    public Task WritesClosed => _writesClosed.Task;

    public async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default)
    {
        if (!CanWrite)
        {
            throw new InvalidOperationException($"Stream {Id} can only be read from.");
        }

        cancellationToken.ThrowIfCancellationRequested();
        lock (_context.Gate)
        {
            if (_sendError is not null)
            {
                throw _sendError.Again();
            }

            if (_writePending)
            {
                throw new InvalidOperationException($"Another write to stream {Id} is pending.");
            }

            _writePending = true;
        }

        try
        {
            while (TrySend(ref buffer, endStream) is { } blocked)
            {
                using (cancellationToken.UnsafeRegister((_, token) => CancelWrite(blocked, token), state: null))
                {
                    await blocked.WaitAsync().ConfigureAwait(false);
                }
            }
        }
        finally
        {
            lock (_context.Gate)
            {
                _writePending = false;
            }
        }
    }

    public void AbortWrite(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (_context.Gate)
        {
            ResetCore(errorCode);
        }
    }

    /// <summary>Continues a blocked write because credit or an error has arrived.</summary>
    public void Unblock()
    {
        _writing?.TrySetResult(true);
        _writing = null;
    }

    /// <summary>Sends as much as the windows allow. Returns a waiter when they're full.</summary>
    private Waiter<bool>? TrySend(ref ReadOnlyMemory<byte> buffer, bool endStream)
    {
        lock (_context.Gate)
        {
            while (true)
            {
                if (_sendError is not null)
                {
                    throw _sendError.Again();
                }

                if (_finSent || _disposed)
                {
                    throw Disposed("Writing");
                }

                if (buffer.IsEmpty)
                {
                    if (endStream)
                    {
                        _finSent = true;
                        _context.Out.Send(new Message(MessageKind.Fin, Id, 0));
                    }

                    return null;
                }

                var wanted = (int)Math.Min(Math.Min(buffer.Length, LargestMessage), _sendCredit);
                var count = _context.Window.TakeSendCredit(this, wanted);
                if (count == 0)
                {
                    return _writing = new Waiter<bool>(_context.Network);
                }

                _sendCredit -= count;
                var bytes = buffer.Span[..count];
                buffer = buffer[count..];
                _context.Out.SendData(Id, bytes);
            }
        }
    }

    private void CancelWrite(Waiter<bool> writing, CancellationToken token)
    {
        lock (_context.Gate)
        {
            if (_writing == writing)
            {
                _writing = null;
                ResetCore(_context.Options.DefaultStreamErrorCode);
                writing.TrySetCanceled(token);
            }
        }
    }

    private void ReceiveFinAcknowledged()
    {
        if (_sendError is null)
        {
            _finAcknowledged = true;
            _sendEnded = true;
            _context.Network.Resume(_writesClosed, static w => w.TrySetResult());
            EndIfDone();
        }
    }

    private void ResetCore(long errorCode, bool isAskedByPeer = false)
    {
        if (_sendError is null && !_sendEnded)
        {
            EndSending(isAskedByPeer ? Aborted(errorCode) : Disposed("Writing"));
            _sendEnded = true;
            _context.Out.Send(new Message(MessageKind.Reset, Id, errorCode));
            EndIfDone();
        }
    }

    private void EndSending(TransportException error)
    {
        if (_sendError is not null || _finAcknowledged || !CanWrite)
        {
            return;
        }

        _sendError = error;
        Unblock();
        _context.Network.Resume((_writesClosed, error.Again()), static s =>
        {
            s._writesClosed.TrySetException(s.Item2);
            _ = s._writesClosed.Task.Exception; // Marks the exception as observed: callers needn't await the task.
        });
    }
}
