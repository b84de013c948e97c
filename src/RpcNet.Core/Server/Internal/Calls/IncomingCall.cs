using System.Diagnostics;
using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Memory;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>
/// A call as the dispatcher sees it. A door derives from this class: it turns bytes into a caller and messages, and decides
/// nothing.
/// </summary>
internal abstract class IncomingCall
{
    /// <summary>It belongs to the steps of admission. A door only fills in what the request says.</summary>
    public AdmissionState Admission;

    /// <summary>It belongs to the dispatcher.</summary>
    public ServerSpan Span;

    /// <summary>It belongs to the list of active calls.</summary>
    public CallListing Listing;

    private IDisposable? _deadlineWatch;

    public ServerMethod Method { get; protected set; } = null!;

    /// <summary>What the call holds. The door opens and disposes it.</summary>
    public abstract CallMemory Memory { get; }

    public IRpcSerializer Serializer { get; protected set; } = null!;

    public RpcMetadata? Metadata
    {
        get;
        protected set
        {
            field = value;
            value?.MarkReceived(value.Count);
        }
    }

    /// <summary>The keys in <see cref="Metadata"/> that a site's filters have set for an outside caller; null for none.</summary>
    public HashSet<string>? SiteKeys { get; protected set; }

    /// <summary>The caller's trace and baggage, unless the current activity has them.</summary>
    public (string? Parent, string? State, string? Baggage) Trace { get; protected set; }

    /// <summary>The activity that the door's own server has for the caller's request; null for none.</summary>
    public Activity? OuterActivity { get; protected set; }

    public bool IsCancelledByOperator => Listing.Cancellation is not null;

    public abstract CancellationToken CancellationToken { get; }

    /// <summary>None once the call has ended.</summary>
    public CallDeadline Deadline { get; protected set; }

    /// <summary>Whether the call was cancelled. The handler's token can learn of that later.</summary>
    public abstract bool HasCallerLeft { get; }

    public long ArrivedAt { get; private set; }

    /// <summary>A timestamp; <see cref="long.MaxValue"/> until the call is cancelled.</summary>
    public long CancelledAt { get; private set; } = long.MaxValue;

    /// <summary>Whether the handler has streamed a message.</summary>
    public bool HasSentItem { get; protected set; }

    /// <summary>A member that was sent as null although it's declared without "?".</summary>
    public string? NullMember { get; set; }

    public abstract IPEndPoint RemoteEndPoint { get; }

    /// <summary>Equal for the calls of one process, as far as the door can tell.</summary>
    public virtual object Sender => RemoteEndPoint.Address;

    /// <summary>Whether the server takes such calls until its host has stopped.</summary>
    public virtual bool IsOfOwnHost => true;

    /// <summary>Whether the caller answers; null if the door can't tell.</summary>
    public virtual PeerStatus? CallerStatus => null;

    public SlotTerms SlotTerms { get; protected set; }

    /// <summary>What the caller says about its Stream argument.</summary>
    public StreamInfo? InputInfo { get; protected set; }

    /// <inheritdoc cref="RpcCallOptions.Range"/>
    public StreamRange? Range { get; protected set; }

    /// <summary>How many bytes at the start of a Stream result the caller has. It wants only their hash.</summary>
    public long HashedBytes { get; protected set; }

    /// <summary>Whether an RpcNet client has begun to send the call's input, so that it can't send the call again.</summary>
    public virtual bool HasSentInput => false;

    /// <summary>The caller's own certificate, which the server's authorities have validated. It identifies the caller.</summary>
    public virtual X509Certificate2? PeerCertificate => null;

    /// <summary>Whether the caller is outside, and reaches the server through a gateway or a web server.</summary>
    public abstract bool IsForwarded { get; }

    /// <summary>The user that the client asserts, unchecked. See <see cref="RpcCallOptions.User"/>.</summary>
    public byte[]? ForwardedUser { get; protected set; }

    /// <inheritdoc cref="RpcCallContext.CallingMember"/>
    public virtual string? CallingMember => null;

    /// <summary>Whether filters and handler have returned, so that only the response is left to send.</summary>
    public virtual bool HasReturned => false;

    /// <summary>Whether <see cref="AuthenticateAsync"/> finds a user without being told a scheme.</summary>
    public virtual bool HasUser => false;

    public ServerCallContext? Context { get; set; }

    /// <summary>Null without a scope and once the response is serialized.</summary>
    public IRpcServiceScope? Scope { get; set; }

    public ServerResponseState ResponseState { get; set; }

    public CallProgress Progress { get; set; }

    /// <summary>The caller, once somebody has asked for it.</summary>
    public ClaimsPrincipal? User { get; set; }

    /// <summary>What the host's authentication has found out, for its later checks.</summary>
    public CallerIdentity? Caller { get; set; }

    /// <summary>Null unless the call ends with the caller's credentials.</summary>
    public CallExpiration? Expiration { get; private set; }

    /// <summary>Ends the call with Unauthenticated at that time. Called at most once, while the caller is authorized.</summary>
    public void ExpireAt(DateTimeOffset expires, TimeProvider time) => Expiration = new CallExpiration(this, expires, time);

    /// <summary>Creates the object that handles the call, and shows it to the method's guard.</summary>
    public TService GetService<TService>(Func<RpcCallContext, TService> activate)
        where TService : class
    {
        var service = activate(Context!);
        Method.Guard?.CheckService?.Invoke(service);
        return service;
    }

    /// <summary>Creates the user of <see cref="PeerCertificate"/>, or one that isn't authenticated.</summary>
    public virtual ClaimsPrincipal CreateUser() => new(new ClaimsIdentity());

    /// <summary>Returns the user that the door's own server has authenticated; null for none.</summary>
    /// <param name="schemes">The authentication schemes that the method asks for.</param>
    public virtual ValueTask<CallerIdentity?> AuthenticateAsync(IReadOnlyList<string> schemes) => default;

    /// <summary>Tells the door that a rule applies, or that the caller is known. The response must not be shared with others.</summary>
    public virtual void OnRestricted()
    {
    }

    /// <summary>Returns the scope that the door's own server has for the caller's request; null for none.</summary>
    public virtual IRpcServiceScope? BorrowScope() => null;

    /// <summary>Whether the call has waited so long that its cancellation may be unread.</summary>
    public virtual bool IsStale(long now) => false;

    /// <summary>Gives the cancellation of a stale call time to arrive.</summary>
    public virtual Task CatchUpAsync() => Task.CompletedTask;

    /// <summary>Waits for the bytes of the request, if the door leaves them unread until the caller is authorized.</summary>
    /// <exception cref="RpcFaultException">They don't arrive, or there's no room for them.</exception>
    public virtual ValueTask ReceiveRequestAsync() => ValueTask.CompletedTask;

    /// <summary>Tells a client that holds back its input to send it. The call can't move to another server after that.</summary>
    public virtual ValueTask AcceptAsync() => ValueTask.CompletedTask;

    /// <summary>Reads the request for the method's context.</summary>
    /// <exception cref="RpcFaultException">InvalidArgument: the payload isn't what the method takes.</exception>
    public abstract TRequest ReadRequest<TRequest>(RpcMarshaller<TRequest> marshaller);

    /// <summary>The messages that the client streams.</summary>
    public abstract IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller);

    /// <summary>Sends the messages that the handler streams.</summary>
    public abstract Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller);

    /// <summary>Serializes the context's response. The door sends it later, unless the dispatcher returns a fault.</summary>
    public abstract void SerializeResponse();

    /// <summary>Sends the response metadata now, if the door can. Called at most once, before any message is sent.</summary>
    public virtual ValueTask SendMetadataAsync() => ValueTask.CompletedTask;

    /// <summary>Cancels the handler's token on the thread pool.</summary>
    public virtual void RequestCancel() => ThreadPool.UnsafeQueueUserWorkItem(static call => call.Cancel(), this, preferLocal: false);

    /// <summary>Cancels the handler's token, and logs what its callbacks throw.</summary>
    protected abstract void Cancel();

    /// <summary>Cancels the handler at the deadline. A lane instead watches all of its calls with one timer.</summary>
    protected void WatchDeadline() => _deadlineWatch = Deadline.Watch(static call => call.Cancel(), this);

    protected void NoteArrival(TimeProvider time)
    {
        ArrivedAt = time.GetTimestamp();
        Admission.AnswersBefore = Method.Load.Answers;
    }

    protected void NoteCancellation(TimeProvider time) => CancelledAt = Math.Min(CancelledAt, time.GetTimestamp());

    protected void StopWatchingDeadline() => _deadlineWatch?.Dispose();

    protected IAsyncEnumerable<T> UntilExpired<T>(IAsyncEnumerable<T> items) => Expiration?.Guard(items) ?? items;

    /// <summary>Clears what belongs to the call. Code that outlives it may still hold the context, which must not show it another call.</summary>
    protected virtual void Reset()
    {
        Context?.Detach();
        Context = null;
        ResponseState = ServerResponseState.Missing;
        User = null;
        Caller = null;
        ForwardedUser = null;
        Expiration = null;
        HasSentItem = false;
        NullMember = null;
        SlotTerms = default;
        InputInfo = null;
        Range = null;
        Admission = default;
        Span = default;
        Listing.Id = null;
        Listing.Cancellation = null;
        Method = null!;
        Serializer = null!;
        Metadata = null;
        SiteKeys = null;
        Trace = default;
        Deadline = default;
    }
}
