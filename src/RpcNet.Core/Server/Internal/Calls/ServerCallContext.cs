using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Framing;

namespace RpcNet.Server.Internal;

/// <summary>What filters and handlers see of a call at the server.</summary>
internal abstract class ServerCallContext(IncomingCall call) : RpcCallContext
{
    private IncomingCall? _call = call;

    /// <exception cref="InvalidOperationException">The call has ended.</exception>
    public IncomingCall Call => _call ?? throw new InvalidOperationException("The call has ended, so its context can't be used any more.");

    /// <summary>Null once the handler has returned. Any thread may ask, but must ask again after it has read the pooled object.</summary>
    public IncomingCall? RunningCall
    {
        get
        {
            Volatile.ReadBarrier();
            return _call is { HasReturned: false } ? Volatile.Read(ref _call) : null;
        }
    }

    public override string? CallingMember => Call.CallingMember;

    internal override bool IsServerFull => RunningCall?.Memory.Budget.IsFull() == true;

    public override RpcCallSide Side => RpcCallSide.Server;

    public override RpcMethod Method => Call.Method.Descriptor;

    public override CancellationToken CancellationToken => Call.CancellationToken;

    public override TimeSpan? RemainingTime => _call?.Deadline.Remaining;

    public override IPEndPoint? RemoteEndPoint => Call.RemoteEndPoint;

    public override X509Certificate2? PeerCertificate => Call.PeerCertificate;

    public override ClaimsPrincipal User
    {
        get => Call.User ??= Call.CreateUser();
        set => Call.User = value ?? throw new ArgumentNullException(nameof(value));
    }

    public override IServiceProvider? Services => Call.Scope?.Services;

    /// <summary>The pooled call stores this, so that it doesn't add to the memory that each context takes.</summary>
    public ServerResponseState ResponseState
    {
        get => _call?.ResponseState ?? ServerResponseState.Missing;
        set => _call?.ResponseState = value;
    }

    public bool HasResponseMetadata => ResponseMetadataOrNull is { Count: > 0 } || TrailersOrNull is { Count: > 0 };

    public FrameExtension ResponseExtension => new() { Metadata = ResponseMetadataOrNull, Trailers = TrailersOrNull };

    internal override bool IsForwarded => Call.IsForwarded;

    internal override bool HasEnded => _call is null;

    internal override long[]? HeldLimits => RunningCall?.Admission.HeldLimits;

    internal override TimeSpan? StartNestedCall()
    {
        if (RunningCall is not { } call)
        {
            return null;
        }

        if (call.Progress == CallProgress.Entered)
        {
            call.Progress = CallProgress.Working;
        }

        var deadline = call.Deadline;
        return RunningCall is null ? null : deadline.Remaining;
    }

    public void Detach() => _call = null;

    /// <summary>Lets go of the request and the serialized response, so that a slow caller doesn't keep their objects alive.</summary>
    public abstract void DropMessages();

    /// <summary>Serializes the response; writes nothing for a method that streams its response.</summary>
    /// <inheritdoc cref="PayloadCompression.Write"/>
    public abstract (int Length, FrameFlags Flags) WriteResponse(
        IRpcSerializer serializer, PooledBufferWriter output, PayloadCompression compression, int maxBytes);
}

internal sealed class ServerCallContext<TRequest, TResponse>(IncomingCall call, RpcMarshaller<TResponse>? response)
    : ServerCallContext(call)
{
    /// <summary>The default value until the caller is authorized.</summary>
    public TRequest TypedRequest { get; set; } = default!;

    public TResponse? TypedResponse
    {
        get;
        set
        {
            field = value;
            ResponseState = ServerResponseState.Set;
        }
    }

    public override object? Request
    {
        get => RunningCall is { Admission.LacksArguments: true }
            ? throw SlotTickets.CreateFault("The server needs the call's arguments.", new(SlotTickets.NeedsArguments))
            : TypedRequest;
        set => TypedRequest = (TRequest)value!;
    }

    public override object? Response
    {
        get => TypedResponse;
        set => TypedResponse = ResponseState == ServerResponseState.StreamSent
            ? throw new InvalidOperationException(
                $"The response stream of {Method} was sent. On a server, a filter can set context.Response instead of calling next, but not after it.")
            : (TResponse)value!;
    }

    public override void DropMessages()
    {
        TypedRequest = default!;
        TypedResponse = default;
    }

    public override (int Length, FrameFlags Flags) WriteResponse(
        IRpcSerializer serializer, PooledBufferWriter output, PayloadCompression compression, int maxBytes)
    {
        if (response is null)
        {
            return default;
        }

        var hasResponse = ResponseState == ServerResponseState.Set || typeof(TResponse) == typeof(RpcEmpty);
        return compression.Write(
            response, serializer, output, hasResponse ? TypedResponse! : throw Faults.MissingResponse(Method), maxBytes);
    }
}

/// <summary>How far a call's response is.</summary>
internal enum ServerResponseState
{
    /// <summary>Neither the handler nor a filter has set a response.</summary>
    Missing,

    /// <summary>The response is set but not sent.</summary>
    Set,

    /// <summary>The response is a stream, and it was sent.</summary>
    StreamSent,
}
