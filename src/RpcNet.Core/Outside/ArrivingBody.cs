using System.Buffers;
using System.IO.Pipelines;

namespace RpcNet;

/// <summary>
/// Reads the body of a web request in whole messages. A large message stays in the web server's buffer while it arrives, and counts against
/// <see cref="OutsideMemory"/> until its reader advances. A message over the limit is returned early, so that its reader can refuse it.
/// </summary>
/// <param name="body">The web server's reader.</param>
/// <param name="connection">The id of its connection.</param>
/// <param name="memory">The application's memory for outside callers.</param>
/// <param name="maxBytes">The length of the largest message.</param>
/// <param name="getLength">Returns the announced length of the message at the start of a buffer; null if it's unknown.</param>
/// <param name="hasSeveral">Whether more messages can follow. Otherwise a message is whole only when the body has ended.</param>
internal sealed class ArrivingBody(
    PipeReader body, string connection, OutsideMemory memory, long maxBytes, Func<ReadOnlySequence<byte>, long?> getLength, bool hasSeveral)
    : PipeReader, IDisposable
{
    /// <summary>A message of unknown length reserves this much at once. Many small reservations would all wait for each other.</summary>
    private const long Step = 4 << 20;

    private OutsideMemory.Reservation? _reservation;

    /// <summary>Whether the last result is a copy, so that the body has advanced already.</summary>
    private bool _isCopy;

    /// <summary>Creates the exception that the door's reader understands; null to throw the fault itself.</summary>
    public Func<RpcFaultException, Exception>? ConvertFault { get; init; }

    /// <summary>Whether the body broke off. Kestrel can't read from its HTTP/1.1 connection again, so that must be closed.</summary>
    public bool IsBroken { get; private set; }

    /// <exception cref="RpcFaultException">
    /// Unavailable: there's no room for the message. Internal: data follows the only message.
    /// </exception>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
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

                if (received >= announced)
                {
                    return await AwaitEndAsync(buffer, announced.Value, cancellationToken).ConfigureAwait(false);
                }

                body.AdvanceTo(buffer.Start, buffer.End);
                result = await ReadMoreAsync(received, announced, cancellationToken).ConfigureAwait(false);
            }

            return result;
        }
        catch (OperationCanceledException)
            when (_reservation is { Ending.IsCancellationRequested: true } && !cancellationToken.IsCancellationRequested)
        {
            Release();
            var refusal = memory.Refuse("it arrives too slowly, and others are waiting");
            throw ConvertFault?.Invoke(refusal) ?? refusal;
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
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        Release();
        if (!_isCopy)
        {
            body.AdvanceTo(consumed, examined);
        }

        _isCopy = false;
    }

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    public void Dispose() => Release();

    private async ValueTask<ReadResult> ReadMoreAsync(long received, long? announced, CancellationToken cancellationToken)
    {
        if (received <= OutsideMemory.SmallBytes)
        {
            return await ReadBodyAsync(cancellationToken).ConfigureAwait(false);
        }

        _reservation ??= new OutsideMemory.Reservation(connection);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _reservation.Ending.Token);
        if (received > _reservation.Bytes)
        {
            var bytes = announced ?? Math.Min(maxBytes, Math.Max(Step, 2 * received));
            await memory.ReserveAsync(_reservation, bytes, either.Token).ConfigureAwait(false);
        }

        memory.OnProgress(_reservation, received);
        return await ReadBodyAsync(either.Token).ConfigureAwait(false);
    }

    /// <summary>If a token ended the read, Kestrel would take it for running, and log an error when it reads the rest of the body.</summary>
    private async ValueTask<ReadResult> ReadBodyAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var onCancelled = cancellationToken.UnsafeRegister(static reader => ((PipeReader)reader!).CancelPendingRead(), body);
        var result = await body.ReadAsync(CancellationToken.None).ConfigureAwait(false);
        if (result.IsCanceled)
        {
            body.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            throw new OperationCanceledException(cancellationToken);
        }

        return result;
    }

    /// <summary>
    /// Keeps the only message until the body ends. Its reader would wait too, but with a decompressed message that nobody counts. It's a
    /// copy, because gRPC-Web's reader of base64 fails if the end finds bytes that weren't consumed.
    /// </summary>
    private async ValueTask<ReadResult> AwaitEndAsync(ReadOnlySequence<byte> buffer, long length, CancellationToken cancellationToken)
    {
        var message = buffer.ToArray();
        body.AdvanceTo(buffer.End);
        if (message.Length == length)
        {
            var rest = await ReadMoreAsync(length, length, cancellationToken).ConfigureAwait(false);
            _isCopy = rest.Buffer.IsEmpty;
            body.AdvanceTo(rest.Buffer.End);
            if (_isCopy)
            {
                return new ReadResult(new ReadOnlySequence<byte>(message), isCanceled: false, rest.IsCompleted);
            }
        }

        throw new RpcFaultException(RpcStatusCode.Internal, "The request has more data after its message.");
    }

    private void Release()
    {
        if (_reservation is { } reservation)
        {
            _reservation = null;
            memory.Release(reservation);
        }
    }
}
