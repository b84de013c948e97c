using System.Buffers;
using System.IO.Pipelines;
using RpcNet.Framing;

namespace RpcNet;

/// <summary>
/// Reads the body of a web request in whole messages. A large message counts against <see cref="OutsideMemory"/> until its reader
/// advances. A message over the limit is returned early, so that its reader can refuse it.
/// </summary>
/// <param name="body">The web server's reader.</param>
/// <param name="memory">The request's memory.</param>
/// <param name="maxBytes">The length of the largest message.</param>
/// <param name="getLength">Returns the announced length of the message at the start of a buffer; null if it's unknown.</param>
/// <param name="hasSeveral">Whether more messages can follow. Otherwise a message is whole only when the body has ended.</param>
internal sealed class ArrivingBody(
    PipeReader body, RequestMemory memory, long maxBytes, Func<ReadOnlySequence<byte>, long?> getLength, bool hasSeveral)
    : PipeReader, IDisposable
{
    /// <summary>A message of unknown length reserves this much at once. Many small reservations would all wait for each other.</summary>
    private const long Step = 4 << 20;

    private readonly PooledBufferWriter _copy = new();

    /// <summary>Not null while a message is in the copy, so that the body has advanced already.</summary>
    private OutsideMemory.Reservation? _reservation;
    private long _counted;

    /// <summary>Creates the exception that the door's reader understands; null to throw the fault itself.</summary>
    public Func<RpcFaultException, Exception>? ConvertFault { get; init; }

    /// <summary>Whether the body broke off. Kestrel can't read from its HTTP/1.1 connection again, so that must be closed.</summary>
    public bool IsBroken { get; private set; }

    /// <exception cref="RpcFaultException">
    /// Unavailable: there's no room for the message. Internal: data follows the only message.
    /// </exception>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        // The start of a message waits in the web server's buffer.
        long waiting = 0;
        try
        {
            var result = await ReadBodyAsync(cancellationToken).ConfigureAwait(false);
            while (!result.IsCompleted)
            {
                var buffer = result.Buffer;
                var received = buffer.Length;
                var announced = getLength(buffer);
                if (announced > maxBytes || (received >= announced ? hasSeveral : received > maxBytes))
                {
                    break;
                }

                if (received >= announced || received > OutsideMemory.SmallBytes)
                {
                    return await CollectAsync(result, announced, cancellationToken).ConfigureAwait(false);
                }

                body.AdvanceTo(buffer.Start, buffer.End);
                memory.Call.Set(ref waiting, received);
                if (announced > OutsideMemory.SmallBytes && !hasSeveral)
                {
                    memory.ThrowIfNoRoom();
                }

                result = await ReadBodyAsync(cancellationToken).ConfigureAwait(false);
            }

            return result;
        }
        catch (OperationCanceledException)
            when (_reservation is { Ending.IsCancellationRequested: true } && !cancellationToken.IsCancellationRequested)
        {
            throw Refuse("it arrives too slowly, and others are waiting");
        }
        catch (OutOfMemoryException)
        {
            throw Refuse(OutsideMemory.Exhausted);
        }
        catch (IOException)
        {
            IsBroken = true;
            throw;
        }
        catch (RpcFaultException refusal) when (ConvertFault is not null)
        {
            throw ConvertFault(refusal);
        }
        finally
        {
            memory.Call.Add(-waiting);
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (_reservation is null)
        {
            body.AdvanceTo(consumed, examined);
        }

        Release();
    }

    public override void CancelPendingRead()
    {
        try
        {
            body.CancelPendingRead();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Kestrel throws the reason why the request was aborted. The read ends with it too.
        }
    }

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    public void Dispose() => Release();

    /// <summary>
    /// Moves a message out of the web server's buffers, whose pool would keep that much memory for each port. It also holds back the only
    /// message until the body ends. Its reader would wait too, but with a decompressed message that nobody counts.
    /// </summary>
    private async ValueTask<ReadResult> CollectAsync(ReadResult result, long? announced, CancellationToken cancellationToken)
    {
        _reservation = new OutsideMemory.Reservation(memory.Connection);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _reservation.Ending.Token);
        while (true)
        {
            var wanted = hasSeveral && announced is { } length ? length - _copy.Count : long.MaxValue;
            var part = result.Buffer.Slice(0, Math.Min(wanted, result.Buffer.Length));
            var isEnd = result.IsCompleted && part.Length == result.Buffer.Length;
            await TakeAsync(part, announced, _reservation, either.Token).ConfigureAwait(false);
            var message = new ReadOnlySequence<byte>(_copy.WrittenMemory);
            announced = getLength(message);
            if (message.Length > announced)
            {
                throw new RpcFaultException(RpcStatusCode.Internal, "The request has more data after its message.");
            }

            if (isEnd || message.Length > maxBytes || (hasSeveral && message.Length == announced))
            {
                return new ReadResult(message, isCanceled: false, isEnd);
            }

            result = await ReadBodyAsync(either.Token).ConfigureAwait(false);
        }
    }

    private async ValueTask TakeAsync(
        ReadOnlySequence<byte> part, long? announced, OutsideMemory.Reservation reservation, CancellationToken cancellationToken)
    {
        try
        {
            var received = _copy.Count + part.Length;
            if (received > Math.Max(OutsideMemory.SmallBytes, reservation.Bytes))
            {
                var bytes = announced >= received ? announced.Value : Math.Min(maxBytes, Math.Max(Step, 2 * received));
                ThrowIfNoRoom();
                await memory.Shared.ReserveAsync(reservation, bytes, cancellationToken).ConfigureAwait(false);
                ThrowIfNoRoom();
                _copy.InitialCapacity = (int)Math.Min(announced ?? 0, Array.MaxLength);
            }

            if (!part.IsEmpty)
            {
                part.CopyTo(_copy.GetSpan((int)part.Length));
                _copy.Advance((int)part.Length);
            }

            memory.Call.Set(ref _counted, Math.Max(received, _copy.InitialCapacity));
            memory.Shared.OnProgress(reservation, received);
        }
        finally
        {
            body.AdvanceTo(part.End);
        }
    }

    /// <summary>If a token ended the read, Kestrel would take it for running, and log an error when it reads the rest of the body.</summary>
    private async ValueTask<ReadResult> ReadBodyAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var onCancelled = cancellationToken.UnsafeRegister(static reader => ((PipeReader)reader!).CancelPendingRead(), this);
        var result = await body.ReadAsync(CancellationToken.None).ConfigureAwait(false);
        if (result.IsCanceled)
        {
            body.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            throw new OperationCanceledException(cancellationToken);
        }

        return result;
    }

    private void ThrowIfNoRoom()
    {
        // The messages of a stream belong to a running call, which must be able to finish.
        if (!hasSeveral)
        {
            memory.ThrowIfNoRoom();
        }
    }

    private Exception Refuse(string reason)
    {
        Release();
        var refusal = memory.Shared.Refuse(reason);
        return ConvertFault?.Invoke(refusal) ?? refusal;
    }

    private void Release()
    {
        if (_reservation is { } reservation)
        {
            _reservation = null;
            _copy.Dispose();
            _copy.InitialCapacity = 0;
            memory.Call.Set(ref _counted, 0);
            memory.Shared.Release(reservation);
        }
    }
}
