using System.Runtime.CompilerServices;
using RpcNet.Framing;
using RpcNet.Serialization;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>A call on its own stream: every streaming call, and unary calls that are large or avoid the lanes.</summary>
internal sealed class StreamAttempt : IAsyncDisposable
{
    private readonly ClientConnection _connection;
    private readonly ITransportStream _stream;
    private readonly StreamFrameWriter _writer;
    private readonly FrameReader _reader;
    private readonly RpcMethod _method;
    private readonly CallSetup _setup;
    private readonly CancellationToken _callerToken;
    private readonly CancellationTokenSource _lifetime;
    private readonly CancellationTokenSource? _deadline;
    private readonly long _deadlineTimestamp;
    private Task _sending = Task.CompletedTask;
    private Func<Task>? _sendWhenAccepted;
    private volatile Exception? _failure;
    private bool _completed;
    private bool _disposed;

    private StreamAttempt(
        ClientConnection connection,
        ITransportStream stream,
        RpcMethod method,
        CallSetup setup,
        CancellationTokenSource? deadline,
        long deadlineTimestamp,
        CancellationToken callerToken)
    {
        _connection = connection;
        _stream = stream;
        _method = method;
        _setup = setup;
        _callerToken = callerToken;
        _deadline = deadline;
        _deadlineTimestamp = deadlineTimestamp;
        _lifetime = CancellationTokenSource.CreateLinkedTokenSource(callerToken, connection.Ended, deadline?.Token ?? CancellationToken.None);
        _writer = new StreamFrameWriter(stream, connection.Compression);
        _reader = new FrameReader(stream, connection.Limits.MetadataBytes, connection.Limits.MessageBytes);
        connection.Streams.Add(this);
    }

    public ICallOwner Owner => _setup.Owner;

    public static ValueTask<StreamAttempt> OpenAsync(
        ClientConnection connection, RpcMethod method, CallSetup setup, TimeSpan? timeout, TimeProvider time, CancellationToken cancellationToken) =>
        connection.Parameters.NeedsProbe(method)
            ? ProbeAndOpenAsync(connection, method, setup, timeout, time, cancellationToken)
            : OpenStreamAsync(connection, method, setup, timeout, time, cancellationToken);

    private static async ValueTask<StreamAttempt> ProbeAndOpenAsync(
        ClientConnection connection, RpcMethod method, CallSetup setup, TimeSpan? timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        RpcFaultException? answer = null;
        var probe = await OpenStreamAsync(connection, method, setup, timeout, time, cancellationToken).ConfigureAwait(false);
        await using (probe.ConfigureAwait(false))
        {
            try
            {
                // Only MessagePack is certain to refuse the probe.
                await probe.WriteRequestAsync(RpcMarshaller.Raw, MessagePackRpcSerializer.Default, ServerParameters.Probe, FrameFlags.EndOfInput).ConfigureAwait(false);
                await probe.ReadSingleAsync(RpcMarshaller.Raw).ConfigureAwait(false);
            }
            catch (RpcFaultException fault)
            {
                answer = fault;
            }
        }

        connection.Parameters.Learn(method, answer);
        timeout -= time.GetElapsedTime(started);
        return timeout <= TimeSpan.Zero
            ? throw Faults.DeadlineExceeded(method, mayHaveExecuted: false)
            : await OpenStreamAsync(connection, method, setup, timeout, time, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask<StreamAttempt> OpenStreamAsync(
        ClientConnection connection,
        RpcMethod method,
        CallSetup setup,
        TimeSpan? timeout,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        var deadline = timeout is { } t ? Deadlines.CreateSource(t, time) : null;
        var timestamp = timeout is { } left ? Deadlines.After(left, time) : long.MaxValue;
        var interrupted = connection.Streams.Interrupted;
        if (!connection.TryEnterStreamCall())
        {
            deadline?.Dispose();
            throw connection.CreateLostFault(error: null, mayHaveExecuted: false);
        }

        try
        {
            using var opening = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, interrupted, deadline?.Token ?? CancellationToken.None);
            var stream = await connection.Transport
                .OpenStreamAsync(TransportStreamDirection.Bidirectional, opening.Token).ConfigureAwait(false);
            return new StreamAttempt(connection, stream, method, setup, deadline, timestamp, cancellationToken);
        }
        catch (Exception e)
        {
            var expired = deadline is { IsCancellationRequested: true };
            deadline?.Dispose();
            connection.ExitStreamCall();
            throw e switch
            {
                OperationCanceledException when cancellationToken.IsCancellationRequested => new OperationCanceledException(cancellationToken),
                OperationCanceledException when expired => Faults.DeadlineExceeded(method, mayHaveExecuted: false),
                OperationCanceledException => connection.CreateLostFault(error: null, mayHaveExecuted: false),
                TransportException lost => connection.CreateLostFault(lost, mayHaveExecuted: false),
                _ => e,
            };
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static async ValueTask<TResponse> UnaryAsync<TRequest, TResponse>(
        ClientConnection connection,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        SerializedMessage? serialized,
        CallSetup setup,
        TimeSpan? timeout,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var buffer = serialized?.Buffer;
        var opening = OpenAsync(connection, method, setup, timeout, time, cancellationToken);
        if (!opening.IsCompleted)
        {
            // Any number of calls may wait for a stream, so they mustn't hold a copy of their request.
            buffer?.Dispose();
            serialized = null;
        }

        var call = await opening.ConfigureAwait(false);
        await using (call.ConfigureAwait(false))
        {
            if (serialized?.Payload.Length <= connection.MaxInlineBytes)
            {
                call._stream.Prioritize();
            }

            var sending = call.SendRequestAsync(method.Request, request, FrameFlags.EndOfInput, serialized);
            buffer?.Dispose();
            await sending.ConfigureAwait(false);
            return await call.ReadSingleAsync(method.Response).ConfigureAwait(false);
        }
    }

    public static async ValueTask<TOutput> ClientStreamingAsync<TRequest, TInput, TOutput>(
        ClientConnection connection,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        TimeSpan? timeout,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        var call = await OpenAsync(connection, method, setup, timeout, time, cancellationToken).ConfigureAwait(false);
        await using (call.ConfigureAwait(false))
        {
            await call.SendAsync(method, request, input).ConfigureAwait(false);
            return await call.ReadSingleAsync(method.Output).ConfigureAwait(false);
        }
    }

    /// <summary>The response stream of a call. The call ends when its enumeration ends.</summary>
    public static async IAsyncEnumerable<TOutput> StreamAsync<TRequest, TInput, TOutput>(
        Func<ValueTask<StreamAttempt>> open,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input)
    {
        var call = await open().ConfigureAwait(false);
        await using (call.ConfigureAwait(false))
        {
            await call.SendAsync(method, request, input).ConfigureAwait(false);
            while (true)
            {
                call.ThrowIfCancelled();
                if (!call.TryReadFrame(out var frame))
                {
                    frame = await call.ReadFrameAsync().ConfigureAwait(false);
                }

                if (frame.Header.Type == FrameType.Item)
                {
                    yield return ResponseReader.ReadMessage(method.Output, call._connection, frame.Header.Flags, frame.Payload, method);
                }
                else if (call.HandleControlFrame(frame))
                {
                    yield break;
                }
            }
        }
    }

    /// <summary>Ends the call with Unavailable. May be called from any thread.</summary>
    public void Recall(string message)
    {
        _failure ??= Faults.Unavailable(message, mayHaveExecuted: true);

        // If the call has just ended, the task fails with ObjectDisposedException.
        _ = _lifetime.CancelAsync().Exception;
    }

    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        _connection.Streams.Remove(this);
        if (!_completed)
        {
            _stream.AbortWrite(RpcErrorCode.Cancelled);
            _stream.AbortRead(RpcErrorCode.Cancelled);
        }

        try
        {
            if (!_sending.IsCompleted)
            {
                await _lifetime.CancelAsync().ConfigureAwait(false);
                await _sending.ConfigureAwait(false);
            }

            await _stream.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            _reader.Dispose();
            _writer.Dispose();
            _lifetime.Dispose();
            _deadline?.Dispose();
            _connection.ExitStreamCall();
        }
    }

    /// <summary>
    /// Sends the request and starts to send the input. An input can be read only once. So if another server could take the call, the
    /// input waits until this one has accepted it.
    /// </summary>
    private async ValueTask SendAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input)
    {
        if (input is null)
        {
            await SendRequestAsync(method.Request, request, FrameFlags.EndOfInput).ConfigureAwait(false);
        }
        else if (_connection.Peer.SendsAccepted && Owner.SurvivesRefusal)
        {
            await SendRequestAsync(method.Request, request, FrameFlags.AwaitsAcceptance).ConfigureAwait(false);
            _sendWhenAccepted = () => SendItemsAsync(input, method.Input);
        }
        else
        {
            await SendRequestAsync(method.Request, request, FrameFlags.None).ConfigureAwait(false);
            _sending = SendItemsAsync(input, method.Input);
        }
    }

    /// <param name="serialized">The request, if it's serialized already. Its buffer isn't used after the method has returned its task.</param>
    private ValueTask SendRequestAsync<TRequest>(
        RpcMarshaller<TRequest> marshaller, TRequest request, FrameFlags flags, SerializedMessage? serialized = null) => WriteRequestAsync(
        _connection.Parameters.Fit(_method, marshaller), _connection.SerializerOf(_method), request, flags | _connection.Parameters.FlagsOf(_method), serialized);

    private async ValueTask WriteRequestAsync<TRequest>(
        RpcMarshaller<TRequest> marshaller, IRpcSerializer serializer, TRequest request, FrameFlags flags, SerializedMessage? serialized = null)
    {
        TimeSpan? timeout = _deadlineTimestamp == long.MaxValue ? null : _connection.Deadlines.Remaining(_deadlineTimestamp);
        using var extension = new PooledBufferWriter();
        _connection.WriteExtension(extension, _setup, timeout, serializer, _method);
        _connection.CheckMetadata(extension.Count);
        _writer.AppendVarInt(StreamType.Call);
        try
        {
            if (serialized is { } message)
            {
                _writer.AppendLast(FrameType.Request, flags, extension.WrittenSpan, message);
            }
            else
            {
                _writer.AppendMessage(FrameType.Request, flags, extension.WrittenSpan, marshaller, serializer, request, _connection.MessageLimit);
            }
        }
        catch (Exception e) when (e is RpcFaultException or RpcSerializationException)
        {
            throw Faults.RequestFailure(_method, e);
        }

        try
        {
            await _writer.FlushAsync(endStream: flags.HasFlag(FrameFlags.EndOfInput), _lifetime.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or TransportException { Error: not TransportError.StreamAborted })
        {
            throw Translate(e);
        }
        catch (TransportException)
        {
            // The server stopped reading the request. Its response, which is read next, says why.
        }
    }

    /// <summary>Sends the input until it ends. If that fails, the call ends and the caller gets the exception.</summary>
    private async Task SendItemsAsync<TInput>(IAsyncEnumerable<TInput> input, RpcMarshaller<TInput> marshaller)
    {
        try
        {
            await _writer.WriteItemsAsync(
                input,
                marshaller,
                _connection.SerializerOf(_method),
                _connection.MessageLimit,
                abandonSource: true,
                _lifetime.Token).ConfigureAwait(false);
            _writer.Append(FrameType.End, FrameFlags.None, 0, [], []);
            await _writer.FlushAsync(endStream: true, _lifetime.Token).ConfigureAwait(false);
        }
        catch (TransportException)
        {
            // The server needs no more input, or the connection is lost. The reading side finds out which.
        }
        catch (OperationCanceledException) when (_lifetime.IsCancellationRequested)
        {
            _stream.AbortWrite(RpcErrorCode.Cancelled);
        }
        catch (Exception e)
        {
            _failure = e is RpcSerializationException
                ? new RpcFaultException(RpcStatusCode.InvalidArgument, RpcSerializationException.Explain(e, $"An item of {_method.FullName} cannot be written"), innerException: e)
                : e;
            _stream.AbortWrite(RpcErrorCode.Cancelled);
            await _lifetime.CancelAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask<T> ReadSingleAsync<T>(RpcMarshaller<T> marshaller)
    {
        while (true)
        {
            var frame = await ReadFrameAsync().ConfigureAwait(false);
            if (frame.Header.Type == FrameType.Response)
            {
                _completed = true;
                ThrowIfPastDeadline();
                _setup.Deliver(ResponseReader.ReadExtension(frame.Extension));
                return ResponseReader.ReadMessage(marshaller, _connection, frame.Header.Flags, frame.Payload, _method);
            }

            if (HandleControlFrame(frame))
            {
                throw CreateNoResponseFault();
            }
        }
    }

    /// <summary>Handles a frame that carries no item. Returns true when it ends the stream.</summary>
    private bool HandleControlFrame(in Frame frame)
    {
        switch (frame.Header.Type)
        {
            case FrameType.Accepted when _sendWhenAccepted is { } send:
                _sendWhenAccepted = null;
                _sending = send();
                return false;
            case FrameType.Headers:
                var headers = ResponseReader.ReadExtension(frame.Extension);
                _setup.Deliver(headers);
                _setup.Received?.OnEarly?.Invoke(headers.Metadata ?? RpcMetadata.Empty);
                return false;
            case FrameType.End:
                _completed = true;
                ThrowIfPastDeadline();
                _setup.Deliver(ResponseReader.ReadExtension(frame.Extension));
                return true;
            case FrameType.Fault:
                var fault = Fault(frame);

                // If the input failed, the server only reports the cancellation that followed.
                throw _failure ?? fault;
            default:
                return false;
        }
    }

    private bool TryReadFrame(out Frame frame)
    {
        try
        {
            return _reader.TryRead(out frame);
        }
        catch (RpcProtocolException e)
        {
            throw Translate(e);
        }
    }

    private async ValueTask<Frame> ReadFrameAsync()
    {
        try
        {
            return await _reader.ReadAsync(_lifetime.Token).ConfigureAwait(false) ?? throw CreateNoResponseFault();
        }
        catch (Exception e) when (e is OperationCanceledException or TransportException or RpcProtocolException or OutOfMemoryException)
        {
            throw Translate(e);
        }
    }

    private RpcFaultException CreateNoResponseFault() =>
        new(RpcStatusCode.Internal, $"The server ended {_method.FullName} without a response.");

    private RpcFaultException Fault(in Frame frame)
    {
        _completed = true;
        var extension = ResponseReader.ReadExtension(frame.Extension);
        _setup.Deliver(extension);
        var fault = DeclaredErrors.Restore(_method, Faults.ToException(frame.Header, extension), _connection.SerializerOf(_method));
        return IsPastDeadline ? Faults.DeadlineExceeded(_method, fault.MayHaveExecuted) : fault;
    }

    /// <summary>Whether the deadline has passed. Also checks the clock, because the timer may be late.</summary>
    private bool IsPastDeadline => _deadline is { IsCancellationRequested: true } || _connection.Deadlines.HasPassed(_deadlineTimestamp);

    /// <exception cref="RpcFaultException">DeadlineExceeded; the response arrived after the deadline.</exception>
    private void ThrowIfPastDeadline()
    {
        if (IsPastDeadline)
        {
            throw Faults.DeadlineExceeded(_method);
        }
    }

    /// <summary>Ends the enumeration of a cancelled or expired call even if items are still buffered.</summary>
    private void ThrowIfCancelled()
    {
        if (_callerToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(_callerToken);
        }

        if (_deadline is { IsCancellationRequested: true })
        {
            throw Faults.DeadlineExceeded(_method);
        }
    }

    /// <summary>
    /// Creates the fault for a stream that the server reset. The error code replaces the FAULT that the server couldn't send.
    /// </summary>
    private RpcFaultException CreateAbortedFault(TransportException e)
    {
        var status = e.ApplicationErrorCode switch
        {
            RpcErrorCode.Cancelled => RpcStatusCode.Cancelled,
            RpcErrorCode.DeadlineExceeded => RpcStatusCode.DeadlineExceeded,
            RpcErrorCode.Unauthorized => RpcStatusCode.Unauthenticated,
            RpcErrorCode.LimitExceeded => RpcStatusCode.ResourceExhausted,
            RpcErrorCode.ProtocolViolation or RpcErrorCode.InternalError => RpcStatusCode.Internal,
            _ => RpcStatusCode.Unavailable,
        };
        return new RpcFaultException(status, $"The server aborted {_method.FullName} (code {e.ApplicationErrorCode}).", innerException: e);
    }

    private Exception Translate(Exception e)
    {
        if (_failure is not null)
        {
            return _failure;
        }

        if (_callerToken.IsCancellationRequested)
        {
            return new OperationCanceledException(_callerToken);
        }

        if (_deadline is { IsCancellationRequested: true })
        {
            return Faults.DeadlineExceeded(_method);
        }

        return e switch
        {
            OutOfMemoryException => Faults.OutOfMemory(atServer: false, e),
            RpcProtocolException { ErrorCode: RpcErrorCode.LimitExceeded } =>
                new RpcFaultException(RpcStatusCode.ResourceExhausted, $"The server's response exceeds a limit: {e.Message}", innerException: e),
            RpcProtocolException => new RpcFaultException(RpcStatusCode.Internal, $"The server violated the protocol: {e.Message}", innerException: e),
            TransportException { Error: TransportError.StreamAborted } t => CreateAbortedFault(t),
            TransportException t => _connection.CreateLostFault(t, mayHaveExecuted: true),
            _ => _connection.Ended.IsCancellationRequested ? _connection.CreateLostFault(e, mayHaveExecuted: true) : e,
        };
    }
}
