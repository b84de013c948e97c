using RpcNet.Memory;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

internal sealed partial class InMemoryStream
{
    /// <summary>The simulated network isn't part of any host's budget.</summary>
    private static readonly MemoryAccount s_uncounted = new(MemoryBudget.Create(stated: null));

    private ByteQueue _received = new(s_uncounted);
    private long _unreported;
    private bool _finReceived;
    private bool _finRead;
    private bool _receiveEnded;
    private TransportException? _receiveError;
    private PendingRead? _reading;

    // The application may read bidirectional streams late. Until then, their data must not fill the connection's window.
    private bool CountsOnArrival => Direction == TransportStreamDirection.Bidirectional;

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!CanRead)
        {
            throw new InvalidOperationException($"Stream {Id} can only be written to.");
        }

        cancellationToken.ThrowIfCancellationRequested();
        PendingRead reading;
        lock (_context.Gate)
        {
            if (_reading is not null)
            {
                throw new InvalidOperationException($"Another read of stream {Id} is pending.");
            }

            if (_disposed)
            {
                throw Disposed("Reading");
            }

            if (_receiveError is not null)
            {
                throw _receiveError.Again();
            }

            if (buffer.IsEmpty || _finRead)
            {
                return 0;
            }

            if (_received.Count > 0)
            {
                return Take(buffer.Span);
            }

            if (_finReceived)
            {
                FinRead();
                return 0;
            }

            reading = _reading = new PendingRead(buffer, new Waiter<int>(_context.Network));
        }

        using (cancellationToken.UnsafeRegister((_, token) => CancelRead(reading, token), state: null))
        {
            return await reading.Waiter.WaitAsync().ConfigureAwait(false);
        }
    }

    public void AbortRead(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (_context.Gate)
        {
            StopCore(errorCode);
        }
    }

    public void ReceiveData(ReadOnlySpan<byte> bytes)
    {
        if (CountsOnArrival || _receiveError is not null)
        {
            _context.Window.Consumed(bytes.Length);
        }

        if (_receiveError is not null)
        {
            return;
        }

        var direct = 0;
        if (_reading is { } reading)
        {
            _reading = null;
            direct = Math.Min(bytes.Length, reading.Buffer.Length);
            bytes[..direct].CopyTo(reading.Buffer.Span);
            bytes = bytes[direct..];
            reading.Waiter.TrySetResult(direct);
        }

        _received.Append(bytes);
        if (direct > 0)
        {
            Consumed(direct);
        }
    }

    private void ReceiveFin()
    {
        if (_finReceived || _receiveEnded)
        {
            return;
        }

        _finReceived = true;
        if (_receiveError is not null)
        {
            _receiveEnded = true;
        }
        else if (_reading is { } reading)
        {
            _reading = null;
            FinRead();
            reading.Waiter.TrySetResult(0);
        }

        _context.Out.Send(new Message(MessageKind.FinAcknowledged, Id, 0));
        EndIfDone();
    }

    private void ReceiveReset(long code)
    {
        if (!_finReceived && !_receiveEnded)
        {
            EndReceiving(Aborted(code));
            _receiveEnded = true;
            EndIfDone();
        }
    }

    private void FinRead()
    {
        _finRead = true;
        _receiveEnded = true;
        EndIfDone();
    }

    private void StopCore(long errorCode)
    {
        if (_receiveError is not null || _receiveEnded)
        {
            return;
        }

        EndReceiving(Disposed("Reading"));
        if (_finReceived)
        {
            _receiveEnded = true;
            EndIfDone();
        }
        else
        {
            _context.Out.Send(new Message(MessageKind.StopSending, Id, errorCode));
        }
    }

    private void EndReceiving(TransportException error)
    {
        if (_receiveError is not null || _finRead)
        {
            return;
        }

        _receiveError = error;
        var discarded = _received.Count;
        _received.Clear();
        _reading?.Waiter.TrySetException(error.Again());
        _reading = null;
        if (discarded > 0 && !CountsOnArrival)
        {
            _context.Window.Consumed(discarded);
        }
    }

    private int Take(Span<byte> target)
    {
        var taken = _received.Take(target);
        Consumed(taken);
        return taken;
    }

    private void Consumed(int count)
    {
        _unreported += count;
        if (!_finReceived && _unreported >= _context.Options.StreamReceiveWindow / 2)
        {
            var credit = _unreported;
            _unreported = 0;
            _context.Out.Send(new Message(MessageKind.StreamCredit, Id, credit));
        }

        if (!CountsOnArrival)
        {
            _context.Window.Consumed(count);
        }
    }

    private void CancelRead(PendingRead reading, CancellationToken token)
    {
        lock (_context.Gate)
        {
            if (_reading == reading)
            {
                _reading = null;
                reading.Waiter.TrySetCanceled(token);
            }
        }
    }

    private sealed record PendingRead(Memory<byte> Buffer, Waiter<int> Waiter);
}
