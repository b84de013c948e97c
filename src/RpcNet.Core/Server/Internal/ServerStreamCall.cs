using System.Runtime.CompilerServices;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>A call with a stream of its own: it streams messages, or its request is large or has avoided the lanes.</summary>
internal sealed class ServerStreamCall : ServerCall
{
    private readonly ITransportStream _stream;
    private readonly FrameReader _reader;
    private readonly StreamFrameWriter _writer;
    private readonly CancellationTokenSource _cancellation;
    private long _itemBytes;
    private bool _hasAllItems;
    private bool _isEnumerated;
    private bool _awaitsAcceptance;

    private ServerStreamCall(ConnectionParts parts, ITransportStream stream, FrameReader reader, CallMemory memory)
        : base(isInLane: false)
    {
        _stream = stream;
        _reader = reader;
        _writer = new StreamFrameWriter(stream, parts.Settings.Compression, memory, GetAbortCode);
        Memory = memory;
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(parts.Calls.Ended);
        Parts = parts;
    }

    public override CallMemory Memory { get; }

    public override CancellationToken CancellationToken => _cancellation.Token;

    public override bool HasCallerLeft => _cancellation.IsCancellationRequested || _stream.WritesClosed.IsFaulted;

    public override bool HasSentInput => !_hasAllItems && !_awaitsAcceptance;

    protected override int MaxDecompressedBytes => Parts.Settings.Limits.MessageBytes;

    /// <summary>Reads the request from a stream that the client has opened for a call, and runs the call.</summary>
    /// <exception cref="RpcProtocolException">The stream doesn't begin with a valid REQUEST.</exception>
    public static async Task ServeAsync(ConnectionParts parts, ITransportStream stream, FrameReader reader, CallMemory memory)
    {
        var began = parts.Dispatcher.Time.GetTimestamp();
        Frame frame;
        try
        {
            await reader.WaitForHeaderAsync(parts.Calls.Ended).ConfigureAwait(false);
            await parts.Memory.WaitForRequestAsync(reader, memory, parts.Calls.Ended).ConfigureAwait(false);
            frame = await reader.ReadAsync(parts.Calls.Ended).ConfigureAwait(false)
                ?? throw new RpcProtocolException("A call's stream ended before its request.");
        }
        catch (Exception e) when (e is RpcFaultException || e.IsOutOfMemory())
        {
            var refused = new ServerStreamCall(parts, stream, reader, memory);
            refused.Refuse(e as RpcFaultException ?? RefuseForMemory(parts, e));
            await refused.FlushAsync().ConfigureAwait(false);
            refused.Free();
            return;
        }

        if (frame.Header.Type != FrameType.Request)
        {
            throw new RpcProtocolException($"A call's stream begins with a frame of type {frame.Header.Type} instead of REQUEST.");
        }

        var extension = FrameExtension.Read(frame.Extension);
        var name = extension.Method ?? "";
        var method = parts.Methods.Find(name);
        var call = new ServerStreamCall(parts, stream, reader, memory);
        if (!call.TryAccept(method, name, frame, extension))
        {
            await call.FlushAsync().ConfigureAwait(false);
            call.Free();
            return;
        }

        // A request that has already arrived is read on the loop that accepts the connection's streams. A handler may block.
        await parts.Queue;
        call.Transfer = Math.Min(call.ArrivedAt - began, frame.Payload.Length / 1000 * parts.Dispatcher.Stalls.Millisecond);
        call._writer.HasCompany = method!.Descriptor.Kind == RpcMethodKind.Unary ? null : parts.Calls.HasSeveralStreams;
        call._hasAllItems = (frame.Header.Flags & FrameFlags.EndOfInput) != 0;
        call._awaitsAcceptance = frame.Header.Flags.HasFlag(FrameFlags.AwaitsAcceptance);

        // This method must not keep the request's buffer alive while the call runs.
        frame = default;
        extension = default;
        await call.RunAsync().ConfigureAwait(false);
    }

    public override ValueTask AcceptAsync() => _awaitsAcceptance ? SendAcceptedAsync() : ValueTask.CompletedTask;

    private async ValueTask SendAcceptedAsync()
    {
        try
        {
            _awaitsAcceptance = false;
            WriteFrame(FrameType.Accepted, FrameFlags.None, 0, [], []);
            await _writer.FlushAsync(endStream: false, Parts.Calls.Ended).ConfigureAwait(false);
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw TranslateForHandler(e);
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException)
        {
            Cancel();
        }
    }

    public override IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller) => UntilExpired(ReadItemsAsync(marshaller, Method.Descriptor));

    private async IAsyncEnumerable<T> ReadItemsAsync<T>(
        RpcMarshaller<T> marshaller, RpcMethod method, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (_isEnumerated)
        {
            throw new InvalidOperationException("The client's messages can be enumerated only once.");
        }

        _isEnumerated = true;
        while (!_hasAllItems)
        {
            // The reader's buffer goes back to the pool soon.
            if (HasReturned)
            {
                throw new InvalidOperationException(
                    $"The handler of {method.FullName} has returned, so the client's messages can't be read any more. Read them before it returns.");
            }

            // This applies to messages that have already arrived, too.
            CancellationToken.ThrowIfCancellationRequested();
            cancellationToken.ThrowIfCancellationRequested();
            if (!TryReadFrame(out var frame))
            {
                Memory.Set(ref _itemBytes, 0);
                frame = await ReadFrameAsync(cancellationToken).ConfigureAwait(false);
            }

            if (frame.Header.Type == FrameType.Item)
            {
                yield return ReadMessage(marshaller, frame.Payload, frame.Header.Flags, ref _itemBytes);
            }
            else if (frame.Header.Type == FrameType.End)
            {
                _hasAllItems = true;
            }
        }
    }

    public override async Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller)
    {
        try
        {
            await _writer.WriteItemsAsync(
                UntilExpired(items), marshaller, Serializer, Parts.Settings.MessageLimit, abandonSource: false, CancellationToken,
                beforeFirstItem: first => BeginItems(context, first as RpcStreamChunk)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException { Error: not TransportError.Internal } || e.IsOutOfMemory())
        {
            throw TranslateForHandler(e);
        }
    }

    public override async ValueTask SendMetadataAsync()
    {
        try
        {
            WriteHeaders();
            Context!.ResponseMetadata = new RpcMetadata();
            await _writer.FlushAsync(endStream: false, CancellationToken).ConfigureAwait(false);
        }
        catch (TransportException e) when (e.Error != TransportError.Internal || e.IsOutOfMemory())
        {
            throw TranslateForHandler(e);
        }
    }

    public override void Free()
    {
        Reset();
        StopWatchingDeadline();
        _writer.Dispose();
        _cancellation.Dispose();
    }

    protected override ReadOnlyMemory<byte> KeepRequest(ReadOnlyMemory<byte> payload) => payload;

    protected override void ReleasePayload() => _reader.Trim();

    protected override void OnStarting()
    {
        WatchDeadline();

        // The client cancels by resetting its side of the stream and stopping ours.
        _ = _stream.WritesClosed.ContinueWith(
            static (closed, call) =>
            {
                _ = closed.Exception;
                ((ServerStreamCall)call!).Cancel();
            },
            this, CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.DenyChildAttach, TaskScheduler.Default);
    }

    protected override ValueTask SendResponseAsync(int messageBytes, ReadOnlySpan<byte> extension, in SerializedMessage message)
    {
        if (Method.Descriptor.Kind == RpcMethodKind.Unary && messageBytes <= Parts.Settings.MaxInlineBytes)
        {
            _stream.Prioritize();
        }

        // The frame is only buffered here. If that fails, the fault releases the limits.
        _writer.AppendLast(HasResponseStream ? FrameType.End : FrameType.Response, FrameFlags.None, extension, message);
        ReleaseLimits();
        return ValueTask.CompletedTask;
    }

    protected override void WriteFrame(FrameType type, FrameFlags flags, uint argument, ReadOnlySpan<byte> extension, ReadOnlySpan<byte> payload) =>
        _writer.Append(type, flags, argument, extension, payload);

    protected override async ValueTask FlushAsync()
    {
        try
        {
            // The input is dropped at once, because the flush can take as long as the client likes.
            var flushing = _writer.FlushAsync(endStream: true, Parts.Calls.Ended);
            if (!_hasAllItems)
            {
                _stream.AbortRead(RpcErrorCode.NoError);
            }

            await flushing.ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException)
        {
            // The client has gone, so nobody waits for the response.
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Frame> ReadFrameAsync(CancellationToken enumerationToken)
    {
        // Handlers usually pass on the call's own token, which needs no linked source.
        using var linked = enumerationToken.CanBeCanceled && enumerationToken != CancellationToken
            ? CancellationTokenSource.CreateLinkedTokenSource(CancellationToken, enumerationToken)
            : null;
        try
        {
            return await _reader.ReadAsync(linked?.Token ?? CancellationToken).ConfigureAwait(false)
                ?? throw new RpcFaultException(RpcStatusCode.InvalidArgument, $"The client's stream for {Method.Descriptor.FullName} ended without END.");
        }
        catch (Exception e) when (e is TransportException || e.IsOutOfMemory())
        {
            throw TranslateForHandler(e);
        }
        catch (RpcProtocolException e)
        {
            throw ToInputFault(e);
        }
    }

    /// <summary>What filters and the handler get when the stream fails under them.</summary>
    private Exception TranslateForHandler(Exception failure)
    {
        if (failure.IsOutOfMemory())
        {
            return Faults.OutOfMemory(atServer: true, failure);
        }

        // The client cancelled the call or has gone. That isn't a failure of the handler.
        Cancel();
        return new OperationCanceledException(CancellationToken);
    }

    private bool TryReadFrame(out Frame frame)
    {
        try
        {
            return _reader.TryRead(out frame);
        }
        catch (RpcProtocolException e)
        {
            throw ToInputFault(e);
        }
    }

    /// <summary>A full budget passes, so the client should try again. A failed allocation may fail each time.</summary>
    private static RpcFaultException RefuseForMemory(ConnectionParts parts, Exception cause)
    {
        if (cause.GetBaseException() is MemoryExhaustedException)
        {
            return parts.Memory.Refuse();
        }

        parts.Dispatcher.LogOutOfMemory(cause);
        return Faults.OutOfMemory(atServer: true, cause);
    }

    private static RpcFaultException ToInputFault(RpcProtocolException e) =>
        new(e.ErrorCode == RpcErrorCode.LimitExceeded ? RpcStatusCode.ResourceExhausted : RpcStatusCode.InvalidArgument, e.Message);

    /// <summary>Sends the response metadata ahead of the first message, and returns that message's extension.</summary>
    private byte[] BeginItems(ServerCallContext context, RpcStreamChunk? first)
    {
        Progress = CallProgress.Working;
        HasSentItem = true;
        if (context.ResponseExtension.Metadata is { Count: > 0 })
        {
            WriteHeaders();
            context.ResponseMetadata = new RpcMetadata();
        }

        return first?.Info is { } info ? Describe(info) : [];
    }

    /// <summary>A mere length never fails a call whose client takes hardly any metadata.</summary>
    private byte[] Describe(StreamInfo info)
    {
        using var buffer = new PooledBufferWriter();
        var extension = new FrameExtension { Stream = info };
        extension.Write(buffer);
        if (buffer.Count > Parts.Settings.MaxMetadataBytes && info is { IsStated: false, HasRange: false })
        {
            return [];
        }

        Parts.Settings.CheckMetadata(extension, buffer.Count);
        return buffer.WrittenSpan.ToArray();
    }

    private long GetAbortCode() =>
        Deadline.HasPassed ? RpcErrorCode.DeadlineExceeded
        : Expiration is { HasExpired: true } ? RpcErrorCode.Unauthorized
        : RpcErrorCode.Cancelled;

    protected override void Cancel()
    {
        try
        {
            NoteCancellation(Parts.Dispatcher.Time);
            Parts.Dispatcher.Cancel(_cancellation);
        }
        catch (ObjectDisposedException)
        {
            // The call has ended.
        }
    }
}
