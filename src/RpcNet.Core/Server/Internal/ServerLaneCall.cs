using System.Numerics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>A small unary call that shares a lane with others. Its objects are pooled.</summary>
internal sealed class ServerLaneCall() : ServerCall(isInLane: true), IThreadPoolWorkItem
{
    /// <summary>A pooled call keeps a buffer of this size; larger requests rent one.</summary>
    private const int KeptBytes = 1024;

    // A thread reads a batch of requests before it runs the first one.
    private static readonly CallPool<ServerLaneCall> Pool = new(maxShared: 2048, maxPerThread: 64);

    private CancellationTokenSource _cancellation = new();
    private byte[] _buffer = [];
    private ServerLane _lane = null!;
    private uint _callId;

    public override CallMemory Memory { get; } = new();

    public override CancellationToken CancellationToken => _cancellation.Token;

    /// <summary>Set under the lane's lock. Such a call isn't pooled again, since its cancellation may still be running.</summary>
    public bool CancelRequested { get; set; }

    public override bool HasCallerLeft =>
        CancelRequested || Parts.Calls.Ended.IsCancellationRequested || Peer.Transport.Closed.IsCompleted;

    protected override int MaxDecompressedBytes => Parts.Settings.Limits.InlinePayloadBytes;

    public static ServerLaneCall Rent(ServerLane lane, uint callId)
    {
        var call = Pool.Rent();
        call._lane = lane;
        call._callId = callId;
        call.Parts = lane.Parts;
        call.Memory.Open(lane.Parts.Memory.Account);
        return call;
    }

    /// <summary>Returns the call to the pool.</summary>
    public override void Free()
    {
        ReleasePayload();
        Memory.Dispose();
        if (CancelRequested)
        {
            return;
        }

        Reset();
        if (!_cancellation.TryReset())
        {
            _cancellation = new CancellationTokenSource();
        }

        _lane = null!;
        Parts = null!;
        Pool.Return(this);
    }

    public void Execute() => _ = RunAsync();

    /// <summary>Cancels the handler's token on another thread, since that runs user code.</summary>
    public void QueueCancel()
    {
        NoteCancellation(Parts.Dispatcher.Time);
        Parts.Dispatcher.Stalls.QueueUrgent(Cancel);
    }

    public override void RequestCancel() => _lane.Cancel(_callId);

    public override IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller) => throw NeedsStream();

    public override Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller) =>
        throw NeedsStream();

    /// <remarks>The response has the metadata again, because a large one can overtake the lane.</remarks>
    public override ValueTask SendMetadataAsync()
    {
        WriteHeaders();
        return ValueTask.CompletedTask;
    }

    protected override ReadOnlyMemory<byte> KeepRequest(ReadOnlyMemory<byte> payload)
    {
        Memory.Add(CallMemory.LaneCallBytes);
        var size = payload.Length;
        if (_buffer.Length < size)
        {
            _buffer = size <= KeptBytes
                ? new byte[Math.Max(128, BitOperations.RoundUpToPowerOf2((uint)size))]
                : Memory.Rent(size);
        }

        payload.CopyTo(_buffer);
        return _buffer.AsMemory(0, size);
    }

    protected override void ReleasePayload()
    {
        if (_buffer.Length > KeptBytes)
        {
            Memory.Return(_buffer);
            _buffer = [];
        }
    }

    protected override void Cancel() => Parts.Dispatcher.Cancel(_cancellation);

    protected override ValueTask SendResponseAsync(int messageBytes, ReadOnlySpan<byte> extension, in SerializedMessage message)
    {
        var isSmall = messageBytes <= Parts.Settings.MaxInlineBytes;
        if (isSmall && !Parts.ResponseStreams.ShouldTakeSmallResponse())
        {
            // A client that doesn't read still gets the answers of the calls that it has started.
            if (messageBytes > KeptBytes && _lane.Writer.QueuedBytes > BufferPool.MaxSmallBytes)
            {
                Memory.ThrowIfExhausted(_lane.Writer.QueuedBytes);
            }

            ReleaseLimits();
            WriteFrame(FrameType.Response, message.Flags, 0, extension, message.Payload.Span);
            return ValueTask.CompletedTask;
        }

        return SendOnStreamAsync(extension.ToArray(), isSmall ? message.Copy(Memory) : message.Detach(Memory), isSmall);
    }

    /// <summary>Frees the call's id as well: a client that has received the last frame may use it again.</summary>
    protected override void ReleaseLimits()
    {
        _lane.Remove(_callId);
        base.ReleaseLimits();
    }

    protected override void WriteFrame(FrameType type, FrameFlags flags, uint argument, ReadOnlySpan<byte> extension, ReadOnlySpan<byte> payload)
    {
        // The last call in flight sends its response at once. With others in flight, their responses can join the batch.
        var sendNow = type == FrameType.Response && Parts.Calls.InFlight == 0;
        _lane.Writer.Append(FrameHeader.Create(type, flags, extension.Length, payload.Length, _callId, argument), extension, payload, sendNow, out _);
    }

    protected override ValueTask FlushAsync() => ValueTask.CompletedTask;

    private RpcFaultException NeedsStream() =>
        new(RpcStatusCode.InvalidArgument, $"{Method.Descriptor.FullName} streams messages, so it can't be called in a lane.");

    /// <summary>Sends a response on a stream of its own, then tells the client so in the lane.</summary>
    private async ValueTask SendOnStreamAsync(byte[] extension, SerializedMessage message, bool isSmall)
    {
        using (message.Buffer)
        {
            try
            {
                Memory.ThrowIfExhausted();
                var stream = await Parts.ResponseStreams.OpenAsync(CancellationToken).ConfigureAwait(false);
                await using (stream.ConfigureAwait(false))
                {
                    if (isSmall)
                    {
                        stream.Prioritize();
                    }

                    using var writer = new StreamFrameWriter(stream, Parts.Settings.Compression, Memory);
                    writer.AppendVarInt(StreamType.LargeResponse);
                    writer.AppendVarInt(_callId);
                    writer.AppendLast(FrameType.Response, FrameFlags.None, extension, message);

                    // A cancelled flush resets the stream, so the rest isn't sent to a client that no longer waits for it.
                    await writer.FlushAsync(endStream: true, CancellationToken).ConfigureAwait(false);
                }
            }
            catch (TransportException e) when (StreamMemory.IsDroppedByPeer(e))
            {
                throw Faults.OutOfMemory(atServer: false, e);
            }
            catch (TransportException e) when (!e.IsOutOfMemory())
            {
                // Usually the connection has ended, and nobody waits for the response.
                throw Faults.Unavailable($"The response could not be sent: {e.Message}", mayHaveExecuted: true);
            }
        }

        ReleaseLimits();
        WriteFrame(FrameType.ResponseOnStream, FrameFlags.None, 0, [], []);
    }
}
