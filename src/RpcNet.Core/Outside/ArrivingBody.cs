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
internal class ArrivingBody(
    PipeReader body, string connection, OutsideMemory memory, long maxBytes, Func<ReadOnlySequence<byte>, long?> getLength, bool hasSeveral)
    : PipeReader, IDisposable
{
    /// <summary>A message of unknown length reserves this much at once. Many small reservations would all wait for each other.</summary>
    private const long Step = 4 << 20;

    private OutsideMemory.Reservation? _reservation;

    /// <exception cref="RpcFaultException">Unavailable: there's no room for the message.</exception>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var result = await body.ReadAsync(cancellationToken).ConfigureAwait(false);
        CancellationTokenSource? either = null;
        try
        {
            while (!result.IsCompleted && !result.IsCanceled)
            {
                var received = result.Buffer.Length;
                var announced = getLength(result.Buffer);
                if (received > maxBytes || announced > maxBytes || (hasSeveral && received >= announced))
                {
                    break;
                }

                body.AdvanceTo(result.Buffer.Start, result.Buffer.End);
                if (received > OutsideMemory.SmallBytes)
                {
                    _reservation ??= new OutsideMemory.Reservation(connection);
                    either ??= CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _reservation.Ending.Token);
                    if (received > _reservation.Bytes)
                    {
                        var bytes = announced >= received ? announced.Value : Math.Min(maxBytes, Math.Max(Step, 2 * received));
                        await memory.ReserveAsync(_reservation, bytes, either.Token).ConfigureAwait(false);
                    }

                    memory.OnProgress(_reservation, received);
                }

                result = await body.ReadAsync(either?.Token ?? cancellationToken).ConfigureAwait(false);
            }

            return result;
        }
        catch (OperationCanceledException) when (_reservation is { Ending.IsCancellationRequested: true } && !cancellationToken.IsCancellationRequested)
        {
            Release();
            throw memory.Refuse("it arrives too slowly, and others are waiting");
        }
        finally
        {
            either?.Dispose();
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
        body.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    public void Dispose() => Release();

    private void Release()
    {
        if (_reservation is { } reservation)
        {
            _reservation = null;
            memory.Release(reservation);
        }
    }
}
