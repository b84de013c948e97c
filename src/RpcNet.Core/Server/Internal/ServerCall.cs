using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Serialization;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>
/// A call on a connection, from its request to its response. <see cref="TryAccept"/> finds the method and asks for admission,
/// <see cref="RunAsync"/> passes the call to the <see cref="Dispatcher"/> and sends the response or a fault.
/// </summary>
/// <remarks>
/// Small unary calls share a lane (<see cref="ServerLaneCall"/>); every other call has a stream of its own
/// (<see cref="ServerStreamCall"/>). These two classes read and write the frames.
/// </remarks>
internal abstract partial class ServerCall(bool isInLane) : IncomingCall
{
    private ReadOnlyMemory<byte> _request;
    private FrameFlags _requestFlags;
    private long _requestBytes;
    private SerializedMessage _response;
    private int _responseBytes;
    private bool _isForwarded;
    private bool _holdsLimits;
    private volatile bool _hasReturned;

    /// <summary>The client of the call's connection.</summary>
    public ConnectionCaller Peer => Parts.Caller;

    public sealed override IPEndPoint RemoteEndPoint => Peer.Transport.RemoteEndPoint;

    /// <remarks>The certificate of a gateway says nothing about those who call through it.</remarks>
    public sealed override X509Certificate2? PeerCertificate => IgnoresCertificate ? null : Peer.Transport.RemoteCertificate;

    private bool IgnoresCertificate => IsForAnother || !Peer.MayUseCertificate(Method);

    public sealed override string? CallingMember => IsForAnother ? null : Peer.MemberId;

    public sealed override bool IsForwarded => _isForwarded;

    public sealed override object Sender =>
        _isForwarded && IPAddress.TryParse(Metadata?["x-forwarded-for"], out var outside) ? outside : Peer.Sender;

    public sealed override bool IsOfOwnHost => Peer.IsOfOwnHost;

    public sealed override PeerStatus? CallerStatus => PeerStatus.HopsOf(Peer.Transport) is [var first, ..] ? first : null;

    /// <inheritdoc cref="ClientClock.MeasureDelay"/>
    public long Delay { get; private set; }

    /// <summary>The part of <see cref="Delay"/> that the request's size explains, at 1 MB/s or more.</summary>
    public long Transfer { get; protected set; }

    public sealed override bool HasReturned => _hasReturned;

    protected bool HasResponseStream => Method.Descriptor.Kind is RpcMethodKind.ServerStreaming or RpcMethodKind.Bidirectional;

    /// <summary>Whether the client has given up its own rights for this call.</summary>
    private bool IsForAnother => _isForwarded || ForwardedUser is not null;

    protected ConnectionParts Parts { get; set; } = null!;

    /// <summary>The largest message of this call after decompression.</summary>
    protected abstract int MaxDecompressedBytes { get; }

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
        var codec = extension.Codec ?? MessagePackRpcSerializer.Default.CodecId;
        IRpcSerializer? serializer = null;
        if ((TryKeepRequest(method, frame.Payload) ?? GetRefusal(method, name, codec, out serializer)) is { } refusal)
        {
            Refuse(refusal, method);
            return false;
        }

        Method = method!;
        Serializer = serializer!;
        (Metadata, SiteKeys) = extension.Metadata is { } metadata ? SiteMetadata.Read(metadata) : default;
        Trace = (extension.TraceParent, extension.TraceState, extension.Baggage);
        _isForwarded = extension.IsForwarded;
        ForwardedUser = extension.User;
        SlotTerms = SlotTerms.Read(extension, frame.Header.Flags);
        InputInfo = extension.Stream;
        Range = extension.Range;
        HashedBytes = extension.HashedBytes;
        Admission.HeldLimits = extension.HeldLimits;
        _requestFlags = frame.Header.Flags;
        NoteArrival(Parts.Dispatcher.Time);
        Deadline = extension.TimeoutMicroseconds is { } timeout
            ? CallDeadline.After(TimeSpan.FromMicroseconds(timeout), Parts.Dispatcher.Time, ArrivedAt)
            : default;
        Delay = extension.Sent is { } sent ? Parts.Clock?.MeasureDelay(sent, ArrivedAt) ?? 0 : 0;
        _holdsLimits = true;
        _hasReturned = false;
        Progress = CallProgress.Admitting;
        return true;
    }

    public sealed override bool IsStale(long now) => Parts.Clock?.IsStale(this, now) ?? false;

    public sealed override Task CatchUpAsync() => Parts.Clock!.CatchUpAsync(this);

    public sealed override ClaimsPrincipal CreateUser() => IgnoresCertificate ? base.CreateUser() : Peer.CreateUser();

    public sealed override void OnRestricted()
    {
        if (_isForwarded)
        {
            SharedAnswers.MarkPrivate(Context!.Trailers);
        }
    }

    /// <summary>Answers with a fault before the handler has run. The client can send the call to another server.</summary>
    protected void Refuse(RpcFaultException refusal, ServerMethod? method = null)
    {
        Parts.Dispatcher.CountRefusal(method, this, refusal);
        WriteFault(refusal, FindFlagsOfRefusal(refusal));
    }

    private static FrameFlags FindFlagsOfRefusal(RpcFaultException refusal) =>
        refusal.Origin == FaultOrigin.Backpressure ? FrameFlags.NotExecuted | FrameFlags.SendLater : FrameFlags.NotExecuted;

    private RpcFaultException? GetRefusal(ServerMethod? method, string name, byte codec, out IRpcSerializer? serializer)
    {
        serializer = method is null ? null : Parts.Methods.FindSerializer(codec, method);
        if (serializer is null)
        {
            return Parts.Methods.Refuse(method, name, codec, RemoteEndPoint);
        }

        return Parts.Calls.TryStart(method!, isInLane);
    }

    /// <summary>Runs an accepted call: handles it, sends the response or a fault, and releases the call.</summary>
    protected async Task RunAsync()
    {
        try
        {
            RpcFaultException? fault;
            try
            {
                OnStarting();
                fault = await Parts.Dispatcher.DispatchAsync(this).ConfigureAwait(false);
            }
            catch (Exception e) when (e.IsOutOfMemory())
            {
                // A deadline needs a timer, and the dispatcher needs a buffer to turn a declared error into a fault.
                fault = Parts.Dispatcher.ToFault(this, e);
            }

            _hasReturned = true;
            if (fault is null)
            {
                try
                {
                    await SendResponseAsync().ConfigureAwait(false);
                }
                catch (Exception e)
                {
                    fault = Parts.Dispatcher.ToFault(this, e);
                }
            }

            if (fault is not null)
            {
                ReleaseResponse();
                ReleaseLimits();
                WriteFault(fault, Progress.IsRefusal(fault, Method.Descriptor) ? FindFlagsOfRefusal(fault) : FrameFlags.None);
            }

            await FlushAsync().ConfigureAwait(false);
        }
        catch (OutOfMemoryException e)
        {
            // There's no memory for the fault either, and the client would wait for it forever.
            await Peer.Transport.CloseAsync(RpcErrorCode.LimitExceeded).ConfigureAwait(false);
            Parts.Dispatcher.LogOutOfMemory(e);
        }
        finally
        {
            Parts.Calls.End();
            Free();
        }
    }

    public sealed override TRequest ReadRequest<TRequest>(RpcMarshaller<TRequest> marshaller)
    {
        // Without a contract, one value can stand for all arguments.
        var hasParameters = Method.Descriptor.ArgumentForm != ArgumentForm.Unstated || typeof(TRequest) == typeof(RpcEmpty);
        marshaller = hasParameters ? marshaller.ForCaller(_requestFlags.ToArgumentForm()) : marshaller;
        var payload = _request;
        _request = default;
        return ReadMessage(Method.Validator?.ForRequest(marshaller) ?? marshaller, payload, _requestFlags, ref _requestBytes);
    }

    public sealed override void SerializeResponse()
    {
        var buffer = Scratch.Rent();
        _response = new SerializedMessage(buffer, Start: 0, FrameFlags.None);
        if (!HasResponseStream)
        {
            _response = StreamFrameWriter.BeginMessage(buffer);
        }

        var settings = Parts.Settings;
        var (bytes, flags) = Context!.WriteResponse(Serializer, buffer, settings.Compression, settings.MessageLimit.Bytes);
        settings.MessageLimit.Check(bytes);
        _response = _response with { Flags = flags };
        _responseBytes = bytes;
    }

    /// <summary>Writes a HEADERS frame with the response metadata.</summary>
    protected void WriteHeaders()
    {
        var buffer = Scratch.Rent();
        try
        {
            var extension = new FrameExtension { Metadata = Context!.ResponseExtension.Metadata };
            extension.Write(buffer);
            Parts.Settings.CheckMetadata(extension, buffer.Count);
            WriteFrame(FrameType.Headers, FrameFlags.None, 0, buffer.WrittenSpan, []);
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }

    /// <summary>Sends the serialized response with its metadata and trailers.</summary>
    private ValueTask SendResponseAsync()
    {
        var context = Context!;
        using var extension = context.HasResponseMetadata ? new PooledBufferWriter() : null;
        if (extension is not null)
        {
            context.ResponseExtension.Write(extension);
            Parts.Settings.CheckMetadata(context.ResponseExtension, extension.Count);
        }

        if (_responseBytes > Parts.Settings.MaxInlineBytes)
        {
            context.DropMessages();
            Memory.Set(ref _requestBytes, 0);
        }

        var sending = SendResponseAsync(_responseBytes, extension is null ? [] : extension.WrittenSpan, _response);
        ReleaseResponse();
        return sending;
    }

    private void ReleaseResponse()
    {
        if (_response.Buffer is { } buffer)
        {
            _response = default;
            Scratch.Return(buffer);
        }
    }

    private void WriteFault(RpcFaultException fault, FrameFlags flags)
    {
        var buffer = Scratch.Rent();
        try
        {
            var maxBytes = Parts.Settings.MaxMetadataBytes;
            if (!new FaultWriter(maxBytes, buffer).Write(fault, Context?.ResponseExtension ?? default) && fault.ErrorName is { } error)
            {
                LogErrorTooLarge(Parts.Dispatcher.Logger, error, Method.Descriptor.FullName, maxBytes);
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
    /// may start its next call. If a fault has to replace that frame, the second release does nothing.
    /// </summary>
    protected virtual void ReleaseLimits()
    {
        if (_holdsLimits)
        {
            _holdsLimits = false;
            Parts.Calls.Release(Method, isInLane);
        }
    }

    protected sealed override void Reset()
    {
        base.Reset();
        _requestBytes = 0;
        _request = default;
    }

    /// <summary>Reads a message. Its payload is invalid afterwards.</summary>
    /// <param name="objectBytes">The part of <see cref="IncomingCall.Memory"/> that stands for the message's objects.</param>
    protected T ReadMessage<T>(RpcMarshaller<T> marshaller, ReadOnlyMemory<byte> payload, FrameFlags flags, ref long objectBytes)
    {
        try
        {
            var settings = Parts.Settings;
            var size = new ObjectSize(payload.Length, flags.HasFlag(FrameFlags.Compressed));
            var message = settings.Compression.Read(marshaller, Serializer, payload, flags, MaxDecompressedBytes, settings.OwnMessageLimit);
            var bytes = size.Of(message);
            if (bytes > 0 && PayloadCompression.CopiesPayload(marshaller, Serializer))
            {
                ReleasePayload();
            }

            Memory.Set(ref objectBytes, bytes);
            return message;
        }
        catch (RpcSerializationException e) when (!e.IsOutOfMemory())
        {
            throw new RpcFaultException(
                RpcStatusCode.InvalidArgument,
                RpcSerializationException.Explain(e, Faults.DescribeUnreadableArguments(Method.Descriptor)),
                innerException: e);
        }
    }

    /// <summary>Returns the request's payload in memory that stays valid until the handler runs.</summary>
    protected abstract ReadOnlyMemory<byte> KeepRequest(ReadOnlyMemory<byte> payload);

    /// <summary>Frees the bytes of the message that was just read.</summary>
    protected abstract void ReleasePayload();

    /// <summary>Starts to watch for the deadline and the client's cancellation, unless the lane does it.</summary>
    protected virtual void OnStarting()
    {
    }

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

    /// <summary>Returns why there's no memory for the request, or null. A lane's requests can pile up before they reach the dispatcher.</summary>
    private RpcFaultException? TryKeepRequest(ServerMethod? method, ReadOnlyMemory<byte> payload)
    {
        if (method is null)
        {
            return null;
        }

        Memory.SetMethod(method.Memory);
        _request = KeepRequest(payload);
        return method.IsBuiltIn || !isInLane ? null : Parts.Memory.FindRefusal(Memory);
    }

    [LoggerMessage(1121, LogLevel.Warning, "The data of {Error} of {Method} exceeds the limit of {Limit} bytes for metadata, so the caller gets an ordinary fault")]
    private static partial void LogErrorTooLarge(ILogger logger, string error, string method, int limit);
}
