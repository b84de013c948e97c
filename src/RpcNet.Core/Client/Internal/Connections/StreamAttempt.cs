using System.Runtime.CompilerServices;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Queues;
using RpcNet.Serialization;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>An attempt on its own stream: of every streaming call, and of unary calls that are large or avoid the lanes.</summary>
internal sealed class StreamAttempt : IAsyncDisposable
{
    private readonly StreamCalls _calls;
    private readonly ConnectionStatus _status;
    private readonly RequestWriter _requests;
    private readonly ResponseReader _responses;
    private readonly ITransportStream _stream;
    private readonly StreamFrameWriter _writer;
    private readonly FrameReader _reader;
    private readonly CallMemory _memory;
    private readonly RpcMethod _method;
    private readonly CallSetup _setup;
    private readonly DeadlineScope _lifetime;
    private readonly CancellationTokenRegistration _onConnectionEnded;
    private Task _sending = Task.CompletedTask;

    /// <summary>The last read or write that had to wait. After the deadline, it may still be using its buffer.</summary>
    private Task _pending = Task.CompletedTask;
    private Func<Task>? _sendWhenAccepted;

    /// <summary>The fault of a recall, or the error of the input as it was thrown. See <see cref="FindOwnFailure"/>.</summary>
    private volatile Exception? _failure;
    private SlotTicket? _ticket;
    private long _itemBytes;
    private bool _completed;
    private bool _disposed;

    public StreamAttempt(
        StreamCalls calls, ConnectionStatus status, RequestWriter requests, ResponseReader responses,
        ITransportStream stream, RpcMethod method, CallSetup setup, DeadlineScope lifetime)
    {
        _calls = calls;
        _status = status;
        _requests = requests;
        _responses = responses;
        _stream = stream;
        _method = method;
        _setup = setup;
        _lifetime = lifetime;
        _memory = new CallMemory().Open(responses.Memory);

        // What the application sends is its own affair.
        _writer = requests.CreateFrameWriter(stream, setup.IsForwarded ? _memory : null);
        _writer.HasCompany = method.Kind == RpcMethodKind.Unary ? null : calls.HasSeveral;
        _reader = responses.CreateFrameReader(stream, _memory);
        _onConnectionEnded = lifetime.EndWith(status.Ended);
    }

    public ICallOwner Owner => _setup.Owner;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static async ValueTask<AttemptResult<TResponse>> UnaryAsync<TRequest, TResponse>(
        StreamCalls calls,
        IStreamPool pool,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        SerializedMessage? serialized,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        using var buffer = serialized?.Buffer;
        var opening = pool.OpenAsync(calls, method, setup, cancellationToken);
        if (!opening.IsCompleted)
        {
            // Any number of calls may wait for a stream, so they mustn't hold a second copy of their request.
            buffer?.Dispose();
            serialized = null;
        }

        var call = await opening.ConfigureAwait(false);
        await using (call.ConfigureAwait(false))
        {
            if (call._calls != calls)
            {
                // Another connection may have another server, with other limits and another compression.
                serialized = null;
            }

            if (call._requests.IsSmall(serialized))
            {
                call._stream.Prioritize();
            }

            var sending = call.SendRequestAsync(method.Request, request, FrameFlags.EndOfInput, serialized);
            buffer?.Dispose();
            await sending.ConfigureAwait(false);
            return await call.ReadSingleAsync(method.Response).ConfigureAwait(false);
        }
    }

    public static async ValueTask<AttemptResult<TOutput>> ClientStreamingAsync<TRequest, TInput, TOutput>(
        StreamAttempt call, RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input)
    {
        await using (call.ConfigureAwait(false))
        {
            await call.SendAsync(method, request, input).ConfigureAwait(false);
            return await call.ReadSingleAsync(method.Output).ConfigureAwait(false);
        }
    }

    /// <summary>The response stream of a call. The call ends when its enumeration ends.</summary>
    public static async IAsyncEnumerable<AttemptResult<TOutput>> StreamAsync<TRequest, TInput, TOutput>(
        Func<ValueTask<StreamAttempt>> open,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input)
    {
        var call = await open().ConfigureAwait(false);
        await using (call.ConfigureAwait(false))
        {
            await call.SendAsync(method, request, input).ConfigureAwait(false);
            while (call._ticket is null)
            {
                // A call that was cancelled or has expired ends even if items are still buffered.
                if (call._lifetime.Token.IsCancellationRequested)
                {
                    call._lifetime.ThrowIfEnded();
                }

                if (!call.TryReadFrame(out var frame))
                {
                    call._memory.Set(ref call._itemBytes, 0);
                    frame = await call.ReadFrameAsync().ConfigureAwait(false);
                }

                if (frame.Header.Type == FrameType.Item)
                {
                    yield return new(call._responses.ReadItem(method.Output, call._reader, frame, method, ref call._itemBytes));
                }
                else if (call.HandleControlFrame(frame))
                {
                    yield break;
                }
            }
        }

        yield return AttemptResult<TOutput>.Of(call._ticket);
    }

    /// <summary>Ends the call with Unavailable. May be called from any thread.</summary>
    public void Recall(string message)
    {
        _failure ??= _status.CreateFault(message, mayHaveExecuted: true);
        _ = _lifetime.EndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_disposed)
        {
            _disposed = true;
            await _lifetime.Limit(CloseAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _lifetime.Dispose();
        }
    }

    private async Task CloseAsync()
    {
        _calls.OnClosing(this);
        _onConnectionEnded.Unregister();
        try
        {
            if (!_completed)
            {
                _stream.AbortWrite(RpcErrorCode.Cancelled);
                _stream.AbortRead(RpcErrorCode.Cancelled);
            }

            if (!_sending.IsCompleted)
            {
                await _lifetime.EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await _sending.ConfigureAwait(false);
            }

            await _pending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _stream.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            _reader.Dispose();
            _writer.Dispose();
            _memory.Dispose();
            _calls.Leave(_method);
        }
    }

    /// <summary>
    /// Sends the request and starts to send the input. Most inputs can be read only once. So if the call could be sent again, the
    /// input waits until this server has accepted it.
    /// </summary>
    private async ValueTask SendAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input)
    {
        if (input is null)
        {
            await SendRequestAsync(method.Request, request, FrameFlags.EndOfInput).ConfigureAwait(false);
        }
        else if (_requests.AwaitsAcceptance(method, Owner))
        {
            await SendRequestAsync(method.Request, request, FrameFlags.AwaitsAcceptance).ConfigureAwait(false);
            _sendWhenAccepted = () => SendItemsAsync(input, method.Input);
        }
        else
        {
            await SendRequestAsync(method.Request, request, FrameFlags.None).ConfigureAwait(false);
            if (_ticket is null)
            {
                _sending = SendItemsAsync(input, method.Input);
            }
        }
    }

    /// <param name="serialized">The request, if it's serialized already. Its buffer isn't used after the method has returned its task.</param>
    private ValueTask SendRequestAsync<TRequest>(
        RpcMarshaller<TRequest> marshaller, TRequest request, FrameFlags flags, SerializedMessage? serialized = null)
    {
        serialized ??= _requests.TryBorrow(_method, marshaller, _setup);
        using var buffer = serialized is null ? new PooledBufferWriter() : null;
        try
        {
            var message = serialized ?? _requests.Serialize(_method, marshaller, request, _setup, buffer!);
            if (_requests.MustAskFirst(_method, _setup, message.Payload.Length))
            {
                _ticket = new SlotTicket(SlotTickets.AskFirst);
                return default;
            }

            AppendRequest(message, _requests.SerializerOf(_method), flags | _requests.StateForm(_method));
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw Faults.RequestFailure(_method, e);
        }

        return FlushRequestAsync(endStream: flags.HasFlag(FrameFlags.EndOfInput));
    }

    /// <summary>Sends nothing yet, so a call that fails here hasn't run.</summary>
    private void AppendRequest(SerializedMessage message, IRpcSerializer serializer, FrameFlags flags)
    {
        using var extension = new PooledBufferWriter();
        flags |= _requests.Extension.Write(extension, _setup, _setup.Deadline.Remaining, serializer, _method, isInLane: false);
        _writer.AppendVarInt(StreamType.Call);
        _writer.AppendLast(FrameType.Request, flags, extension.WrittenSpan, message);
    }

    private async ValueTask FlushRequestAsync(bool endStream)
    {
        try
        {
            _pending = _writer.FlushAsync(endStream, _lifetime.Token).AsTask();
            _setup.Arguments?.KeepUntil(_pending);
            await _lifetime.Limit(_pending).ConfigureAwait(false);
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
            await _requests.WriteItemsAsync(_writer, _method, marshaller, input, _lifetime.Token).ConfigureAwait(false);
            _writer.Append(FrameType.End, FrameFlags.None, 0, [], []);
            await _writer.FlushAsync(endStream: true, _lifetime.Token).ConfigureAwait(false);
        }
        catch (TransportException e) when (!e.IsOutOfMemory())
        {
            // The server needs no more input, or the connection is lost. The reading side finds out which.
        }
        catch (OperationCanceledException) when (_lifetime.Token.IsCancellationRequested)
        {
            _stream.AbortWrite(RpcErrorCode.Cancelled);
        }
        catch (Exception e)
        {
            _failure = e;
            _stream.AbortWrite(RpcErrorCode.Cancelled);
            await _lifetime.EndAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask<AttemptResult<T>> ReadSingleAsync<T>(RpcMarshaller<T> marshaller)
    {
        while (_ticket is null)
        {
            var frame = await ReadFrameAsync().ConfigureAwait(false);
            if (frame.Header.Type == FrameType.Response)
            {
                _completed = true;
                _lifetime.ThrowIfExpired();
                _setup.Deliver(ResponseReader.ReadExtension(frame.Extension));
                return new(_responses.ReadMessage(marshaller, frame.Header.Flags, frame.Payload, _method));
            }

            if (HandleControlFrame(frame))
            {
                throw CreateNoResponseFault();
            }
        }

        return AttemptResult<T>.Of(_ticket);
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
                _lifetime.ThrowIfExpired();
                _setup.Deliver(ResponseReader.ReadExtension(frame.Extension));
                return true;
            case FrameType.Fault:
                HandleFault(frame);
                return false;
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

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Frame> ReadFrameAsync()
    {
        try
        {
            var frame = await ReadUntilDeadlineAsync().ConfigureAwait(false);

            // The task would keep the frame's buffer alive.
            _pending = Task.CompletedTask;
            return frame ?? throw CreateNoResponseFault();
        }
        catch (Exception e) when (e is OperationCanceledException or TransportException or RpcProtocolException || e.IsOutOfMemory())
        {
            throw Translate(e);
        }
    }

    private ValueTask<Frame?> ReadUntilDeadlineAsync()
    {
        var reading = _reader.ReadAsync(_lifetime.Token);
        if (reading.IsCompleted || !_setup.Deadline.Exists)
        {
            return reading;
        }

        var pending = reading.AsTask();
        _pending = pending;
        return new(_lifetime.Limit(pending));
    }

    private RpcFaultException CreateNoResponseFault() =>
        Faults.BadResponse(RpcStatusCode.Internal, $"The server ended {_method.FullName} without a response.");

    /// <summary>Throws, unless the frame has a ticket.</summary>
    private void HandleFault(in Frame frame)
    {
        _completed = true;
        var extension = ResponseReader.ReadExtension(frame.Extension);
        _setup.Deliver(extension);

        // If the input failed or the caller cancelled, the server only reports the cancellation that followed.
        if (FindOwnFailure() is { } failure)
        {
            throw failure;
        }

        _lifetime.ThrowIfEnded(mayHaveExecuted: !frame.Header.Flags.HasFlag(FrameFlags.NotExecuted));
        _ticket = ResponseReader.ReadTicket(frame.Header, extension, _setup.Slot)
            ?? throw ExplainFault(_responses.ReadFault(_method, frame.Header, extension));
    }

    /// <summary>A connection that ends cancels the call's input, and the server's answer to that can still arrive.</summary>
    private RpcFaultException ExplainFault(RpcFaultException fault)
    {
        var followsLoss = fault.Status == RpcStatusCode.Cancelled && _status.Ended.IsCancellationRequested;
        return followsLoss ? _status.CreateLostFault(fault, mayHaveExecuted: true) : fault;
    }

    /// <summary>Returns what the caller gets if the call was recalled or its input has failed; otherwise null.</summary>
    private Exception? FindOwnFailure()
    {
        // An engine without memory resets the stream. The server may react before the sending task has noticed.
        if (!_sending.IsCompleted && _stream.WritesClosed.Exception?.InnerException is { } e && e.IsOutOfMemory())
        {
            _failure ??= e;
        }

        return _failure is { } failure ? RequestWriter.TranslateInputFailure(_method, failure) : null;
    }

    private Exception Translate(Exception e)
    {
        if (FindOwnFailure() is { } failure)
        {
            return failure;
        }

        _lifetime.ThrowIfEnded();
        return e switch
        {
            _ when e.IsOutOfMemory() => Faults.OutOfMemory(atServer: false, e),
            RpcProtocolException { ErrorCode: RpcErrorCode.LimitExceeded } =>
                new RpcFaultException(RpcStatusCode.ResourceExhausted, $"The server's response exceeds a limit: {e.Message}", innerException: e),
            RpcProtocolException => Faults.BadResponse(RpcStatusCode.Internal, $"The server violated the protocol: {e.Message}", e),
            TransportException { Error: TransportError.StreamAborted } t => ExplainFault(ResponseReader.CreateAbortedFault(_method, t)),
            TransportException t => _status.CreateLostFault(t, mayHaveExecuted: true),
            _ => _status.Ended.IsCancellationRequested ? _status.CreateLostFault(e, mayHaveExecuted: true) : e,
        };
    }
}
