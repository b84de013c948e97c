using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Claims;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Serialization;

namespace RpcNet.Server.Internal;

/// <summary>
/// One call at the server, from its request to its response. The methods are in the order in which they run:
/// <see cref="TryAccept"/> checks the method and the limits, <see cref="RunAsync"/> runs the filters and the handler and sends the
/// response or a fault.
/// </summary>
/// <remarks>
/// Small unary calls share a lane (<see cref="ServerLaneCall"/>); every other call has a stream of its own
/// (<see cref="ServerStreamCall"/>). These two classes read and write the frames.
/// </remarks>
internal abstract partial class ServerCall(bool isInLane)
{
    private FrameExtension _extension;
    private ReadOnlyMemory<byte> _request;
    private FrameFlags _requestFlags;
    private IRpcServiceScope? _scope;
    private volatile bool _hasReturned;

    public ServerConnection Connection { get; protected set; } = null!;

    public ServerMethod Method { get; private set; } = null!;

    public abstract CancellationToken CancellationToken { get; }

    /// <summary>The services of this call; null without a scope and once the handler has returned.</summary>
    public IServiceProvider? Services => _scope?.Services;

    /// <summary>Timestamp of the clock; <see cref="long.MaxValue"/> for none.</summary>
    public long Deadline { get; private set; } = long.MaxValue;

    /// <summary>Null without a deadline and once the call has ended.</summary>
    public TimeSpan? RemainingTime => Deadline is not long.MaxValue and var deadline && Connection is { } connection
        ? connection.Deadlines.Remaining(deadline)
        : null;

    public ServerResponseState ResponseState { get; set; }

    public CallProgress Progress { get; set; }

    /// <summary>The caller, once somebody has asked for it.</summary>
    public ClaimsPrincipal? User { get; set; }

    /// <summary>What the host's authentication has found out, for its later checks.</summary>
    public object? Caller { get; set; }

    /// <summary>The object that handles the call, if the host's authorization had to see it first.</summary>
    public object? Service { get; set; }

    /// <summary>Null unless the call ends with the caller's credentials.</summary>
    protected CallExpiration? Expiration { get; private set; }

    protected IRpcSerializer Serializer { get; private set; } = null!;

    protected ServerCallContext? Context { get; private set; }

    /// <summary>Whether filters and handler have returned, so that only the response is left to send.</summary>
    protected bool HasReturned => _hasReturned;

    /// <summary>The largest message of this call after decompression.</summary>
    protected abstract int MaxDecompressedBytes { get; }

    /// <summary>Whether the call was cancelled because its deadline passed.</summary>
    protected virtual bool IsLate => Connection.Deadlines.HasPassed(Deadline);

    /// <summary>
    /// Accepts the call that a REQUEST frame asks for, or refuses it with a fault. The client can send a refused call to another
    /// server. This runs on the thread that reads the connection, so it doesn't run user code.
    /// </summary>
    /// <param name="method">The method; null when the server doesn't have it.</param>
    /// <param name="name">The method's name in the request.</param>
    /// <param name="frame">The REQUEST frame.</param>
    /// <param name="extension">The frame's extension.</param>
    public bool TryAccept(ServerMethod? method, string name, in Frame frame, in FrameExtension extension)
    {
        if (GetRefusal(method, name, extension.Codec ?? MessagePackRpcSerializer.Default.CodecId, out var serializer) is { } refusal)
        {
            Refuse(refusal);
            return false;
        }

        Method = method!;
        Serializer = serializer!;
        _extension = extension;
        _request = KeepRequest(frame.Payload);
        _requestFlags = frame.Header.Flags;
        Deadline = extension.TimeoutMicroseconds is { } timeout
            ? Connection.Deadlines.DeadlineAfter(TimeSpan.FromMicroseconds(timeout))
            : long.MaxValue;
        _hasReturned = false;
        Progress = CallProgress.Admitting;
        return true;
    }

    /// <summary>Ends the call with Unauthenticated at that time. Called at most once, while the caller is authorized.</summary>
    public void ExpireAt(DateTimeOffset time) => Expiration = new CallExpiration(this, time);

    /// <summary>Answers with a fault before the handler has run. The client can send the call to another server.</summary>
    protected void Refuse(RpcFaultException refusal)
    {
        RpcTelemetry.CallRefused(refusal.Status, Connection.Logger);
        WriteFault(refusal, FrameFlags.NotExecuted | (refusal.Origin == FaultOrigin.Backpressure ? FrameFlags.SendLater : FrameFlags.None));
    }

    private RpcFaultException? GetRefusal(ServerMethod? method, string name, byte codec, out IRpcSerializer? serializer)
    {
        serializer = null;
        if (method is null)
        {
            return CreateUnimplementedFault(Connection.Server.Services.DescribeMissing(name));
        }

        serializer = Connection.Server.FindSerializer(codec, method);
        return serializer is null
            ? CreateUnimplementedFault($"The server can't read the call to {name}: it has no serializer for codec {codec}. Add one with AddSerializer.")
            : Connection.Calls.TryStart(method, isInLane);
    }

    private RpcFaultException CreateUnimplementedFault(string reason)
    {
        if (Connection.Server.UnimplementedLog.ShouldLog(out var suppressed))
        {
            _ = LogAsync(Connection);
        }

        return new RpcFaultException(RpcStatusCode.Unimplemented, reason);

        // A logger is user code, which may block.
        async Task LogAsync(ServerConnection connection)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            LogUnimplemented(connection.Logger, connection.Transport.RemoteEndPoint, reason, suppressed);
        }
    }

    /// <summary>Runs an accepted call: handles it, sends the response or a fault, and releases the call.</summary>
    protected async Task RunAsync()
    {
        try
        {
            OnStarting();
            var fault = await HandleAsync().ConfigureAwait(false);
            _hasReturned = true;
            if (fault is null)
            {
                try
                {
                    await SendResponseAsync().ConfigureAwait(false);
                }
                catch (Exception e)
                {
                    fault = ToFault(e.IsOutOfMemory() ? Faults.OutOfMemory(atServer: true, e) : e);
                }
            }

            if (fault is not null)
            {
                ReleaseLimits();
                WriteFault(fault, Progress.IsRefusal(fault, Method.Descriptor) ? FrameFlags.NotExecuted : FrameFlags.None);
            }

            await FlushAsync().ConfigureAwait(false);
        }
        finally
        {
            Connection.Calls.End();
            Free();
        }
    }

    private ValueTask<RpcFaultException?> HandleAsync() =>
        RpcTelemetry.IsServerEnabled || Connection.Server.CallObserver is not null || (_extension.TraceParent ?? _extension.Baggage) is not null
            ? HandleMeasuredAsync()
            : RunPipelineAsync();

    /// <summary>Handles the call within a span and records its duration.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcFaultException?> HandleMeasuredAsync()
    {
        var time = Connection.Time;
        var started = time.GetTimestamp();
        var method = Method.Descriptor;
        var activity = RpcTelemetry.StartServer(
            method, Connection.Transport.RemoteEndPoint, _extension.TraceParent, _extension.TraceState, _extension.Baggage, Connection.Logger);
        var fault = await RunPipelineAsync().ConfigureAwait(false);
        var duration = time.GetElapsedTime(started);
        RpcTelemetry.EndServer(activity, method, duration, fault, Connection.Logger);
        if (!Method.IsBuiltIn)
        {
            Connection.Server.CallObserver?.OnCallEnded(method, Connection.Transport.RemoteEndPoint, duration, fault?.Status ?? RpcStatusCode.Ok);
        }

        return fault;
    }

    /// <summary>Creates the scope and the context, authorizes the caller, then runs the filters and the handler. Returns the fault to send instead of a response.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcFaultException?> RunPipelineAsync()
    {
        try
        {
            _scope = Connection.Server.Options.CreateScope?.Invoke();
            try
            {
                var context = Context = Method.CreateContext(this);
                if (_extension.Metadata is { } metadata)
                {
                    context.RequestMetadata = metadata;
                }

                RpcContextAccessor.Current = context;
                if (Method.Authorize is { } authorize)
                {
                    await authorize(context).ConfigureAwait(false);
                }

                Method.ReadRequest(context);
                Progress = CallProgress.Filtering;
                await Method.Pipeline(context).ConfigureAwait(false);
            }
            finally
            {
                Expiration?.Dispose();
                if (_scope is { } scope)
                {
                    _scope = null;
                    await scope.DisposeAsync().ConfigureAwait(false);
                }
            }

            return DeadlineFault() ?? ExpirationFault();
        }
        catch (Exception e)
        {
            var fault = ToFault(e);
            return DeadlineFault() ?? ExpirationFault() ?? fault;
        }
    }

    /// <summary>Reads the request for the method's context.</summary>
    /// <exception cref="RpcFaultException">InvalidArgument: the payload isn't what the method takes.</exception>
    public TRequest ReadRequest<TRequest>(RpcMarshaller<TRequest> marshaller)
    {
        // Without a contract, one value can stand for all arguments.
        var hasParameters = Method.Descriptor.ArgumentForm != ArgumentForm.Unstated || typeof(TRequest) == typeof(RpcEmpty);
        marshaller = hasParameters ? marshaller.ForCaller(_requestFlags.ToArgumentForm()) : marshaller;
        return ReadMessage(Method.Validator?.ForRequest(marshaller) ?? marshaller, _request, _requestFlags);
    }

    /// <summary>The fault after a deadline, even if the handler ignored it and returned a result.</summary>
    private RpcFaultException? DeadlineFault() =>
        CancellationToken.IsCancellationRequested && IsLate ? Faults.DeadlineExceeded(Method.Descriptor) : null;

    private RpcFaultException? ExpirationFault() => Expiration is { HasExpired: true } ? CallExpiration.CreateFault() : null;

    /// <summary>The fault that the client gets for an exception. The log gets the rest.</summary>
    private RpcFaultException ToFault(Exception e)
    {
        var method = Method.Descriptor.FullName;
        var details = Connection.Server.Options.EnableDetailedErrors;
        switch (e)
        {
            case RpcFaultException { Origin: FaultOrigin.Local, InnerException: { } cause } exhausted when cause.IsOutOfMemory():
                LogOutOfMemory(Connection.Logger, cause);
                return exhausted;
            case var _ when DeclaredErrors.ToFault(Method.Descriptor, e, Serializer) is { } fault:
                if (fault.SerializedError is { Members: null, Name: var error })
                {
                    LogErrorNotSerialized(Connection.Logger, error, method, fault.InnerException);
                }

                return fault;
            case OperationCanceledException when CancellationToken.IsCancellationRequested:
                return DeadlineFault() ?? new RpcFaultException(RpcStatusCode.Cancelled, $"{method} was cancelled.");
            case RpcSerializationException failure:
                LogHandlerFailed(Connection.Logger, method, e);
                var summary = $"The result of {method} can't be serialized";
                return new RpcFaultException(RpcStatusCode.Internal, details || failure.IsCycle ? RpcSerializationException.Explain(e, summary) : summary + ".");
            default:
                LogHandlerFailed(Connection.Logger, method, e);
                return new RpcFaultException(
                    RpcStatusCode.Internal,
                    details ? $"{method} failed: {e.GetType().Name}: {e.Message}" : $"{method} failed. See the server's log for the reason.");
        }
    }

    /// <summary>Serializes and sends the response with its metadata and trailers.</summary>
    private ValueTask SendResponseAsync()
    {
        var context = Context!;
        var buffer = Scratch.Rent();
        try
        {
            if (context.HasResponseMetadata)
            {
                context.ResponseExtension.Write(buffer);
            }

            var extensionLength = buffer.Count;
            Connection.CheckMetadata(extensionLength);
            context.WriteResponse(Serializer, buffer);
            var messageBytes = buffer.Count - extensionLength;
            Connection.MessageLimit.Check(messageBytes);
            var flags = Connection.Compression.Compress(buffer, extensionLength);
            return SendResponseAsync(messageBytes, buffer.WrittenSpan[..extensionLength], new SerializedMessage(buffer, extensionLength, flags));
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }

    private void WriteFault(RpcFaultException fault, FrameFlags flags)
    {
        var buffer = Scratch.Rent();
        try
        {
            if (!Faults.WriteExtension(fault, Context?.ResponseExtension ?? default, Connection.MaxMetadataBytes, buffer) && fault.ErrorName is { } error)
            {
                LogErrorTooLarge(Connection.Logger, error, Method.Descriptor.FullName, Connection.MaxMetadataBytes);
            }

            WriteFrame(FrameType.Fault, flags, (uint)fault.Status, buffer.WrittenSpan, []);
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }

    /// <summary>
    /// Stops counting the call against the limits. This comes before the last frame is written: a client that has received that frame
    /// may start its next call.
    /// </summary>
    protected virtual void ReleaseLimits() => Connection.Calls.Release(Method, isInLane);

    /// <summary>Clears what belongs to the call. Code that outlives it may still hold the context, which must not show it another call.</summary>
    protected void Reset()
    {
        Context?.Detach();
        Context = null;
        ResponseState = ServerResponseState.Missing;
        User = null;
        Caller = null;
        Service = null;
        Expiration = null;
        Method = null!;
        Deadline = long.MaxValue;
        _extension = default;
        _request = default;
    }

    protected T ReadMessage<T>(RpcMarshaller<T> marshaller, ReadOnlyMemory<byte> payload, FrameFlags flags)
    {
        try
        {
            return Connection.Compression.Read(marshaller, Serializer, payload, flags, MaxDecompressedBytes);
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw Faults.OutOfMemory(atServer: true, e);
        }
        catch (RpcSerializationException e)
        {
            throw new RpcFaultException(
                RpcStatusCode.InvalidArgument, RpcSerializationException.Explain(e, $"The arguments of {Method.Descriptor.FullName} can't be read"), innerException: e);
        }
    }

    /// <summary>Cancels the handler's token on the thread pool.</summary>
    public abstract void RequestCancel();

    /// <summary>The messages that the client streams.</summary>
    public abstract IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller);

    /// <summary>Sends the messages that the handler streams.</summary>
    public abstract Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller);

    /// <summary>Returns the request's payload in memory that stays valid until the handler runs.</summary>
    protected abstract ReadOnlyMemory<byte> KeepRequest(ReadOnlyMemory<byte> payload);

    /// <summary>Starts to watch for the deadline and the client's cancellation, unless the lane does it.</summary>
    protected abstract void OnStarting();

    /// <summary>Releases the limits and sends a response. The extension and the buffer are valid until the method returns.</summary>
    /// <param name="messageBytes">The payload's size before compression.</param>
    /// <param name="extension">The frame's extension.</param>
    /// <param name="message">The frame's payload.</param>
    protected abstract ValueTask SendResponseAsync(int messageBytes, ReadOnlySpan<byte> extension, in SerializedMessage message);

    protected abstract void WriteFrame(FrameType type, FrameFlags flags, uint argument, ReadOnlySpan<byte> extension, ReadOnlySpan<byte> payload);

    /// <summary>Waits until the transport has taken what was written, unless the lane does it. Doesn't fail when the client has gone.</summary>
    protected abstract ValueTask FlushAsync();

    /// <summary>Frees the call's memory, or returns the call to its pool.</summary>
    public abstract void Free();

    [LoggerMessage(1101, LogLevel.Error, "The handler of {Method} failed")]
    private static partial void LogHandlerFailed(ILogger logger, string method, Exception exception);

    [LoggerMessage(1120, LogLevel.Error, "The error {Error} of {Method} can't be serialized, so the caller gets an ordinary fault")]
    private static partial void LogErrorNotSerialized(ILogger logger, string error, string method, Exception? exception);

    [LoggerMessage(1121, LogLevel.Warning, "The error {Error} of {Method} exceeds the limit of {Limit} bytes for metadata, so the caller gets an ordinary fault")]
    private static partial void LogErrorTooLarge(ILogger logger, string error, string method, int limit);

    [LoggerMessage(1122, LogLevel.Error, "The server ran out of memory for a message, so the call fails with ResourceExhausted")]
    protected static partial void LogOutOfMemory(ILogger logger, Exception exception);

    [LoggerMessage(1109, LogLevel.Warning, "Refused a call from {RemoteEndPoint}: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogUnimplemented(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);
}
