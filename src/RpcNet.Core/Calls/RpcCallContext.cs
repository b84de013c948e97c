using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet;

/// <summary>The side of a call that a filter runs on.</summary>
public enum RpcCallSide
{
    /// <summary>The caller.</summary>
    Client,

    /// <summary>The server.</summary>
    Server,
}

/// <summary>The context of a call, for filters and handlers. Valid until the call ends. Not safe for concurrent use.</summary>
public abstract class RpcCallContext
{
    private RpcMetadata? _requestMetadata;
    private RpcMetadata? _responseMetadata;
    private RpcMetadata? _trailers;
    private Dictionary<object, object?>? _items;
    private Stack<Action<Exception?>>? _completion;

    /// <summary>The side of the call.</summary>
    public abstract RpcCallSide Side { get; }

    /// <summary>The method.</summary>
    public abstract RpcMethod Method { get; }

    /// <summary>
    /// Cancelled when the caller cancels the call, its deadline passes, or its connection ends. A server also cancels it if the call is still
    /// running at the end of the drain timeout.
    /// </summary>
    public abstract CancellationToken CancellationToken { get; }

    /// <summary>The time until the deadline, never negative; null without a deadline.</summary>
    public abstract TimeSpan? RemainingTime { get; }

    /// <summary>The peer's address. On a client, null until the next delegate has reached a server.</summary>
    public abstract IPEndPoint? RemoteEndPoint { get; }

    /// <summary>The peer's validated certificate; null if it presented none.</summary>
    public abstract X509Certificate2? PeerCertificate { get; }

    /// <summary>
    /// The node id of the cluster's member that makes this call with its own rights. Null for any other caller, for a call that a member
    /// makes for a user or for a caller outside, and on a client.
    /// </summary>
    public virtual string? CallingMember => null;

    /// <summary>
    /// Who makes the call: the user that a member forwards, or that of its token, or of <see cref="PeerCertificate"/>, or an identity
    /// that isn't authenticated. A server's filter can set another user. On a client, the user has no claims and can't be set.
    /// </summary>
    /// <remarks>Each call has its own object, so claims that are added to it don't affect other calls.</remarks>
    public abstract ClaimsPrincipal User { get; set; }

    /// <summary>
    /// The services. On a server, they have the scope of the call. On a client, they have the scope that the client was injected in, and
    /// only singletons after its end. Without a scope, they're those of the channel's options, or null.
    /// </summary>
    public abstract IServiceProvider? Services { get; }

    /// <summary>
    /// The argument, a tuple of several arguments, or <see cref="RpcEmpty"/>. A filter can replace it with a value of the same type before it
    /// calls the next delegate.
    /// </summary>
    /// <remarks>
    /// On a client, it's the caller's own object. Once a filter has asked for it, the arguments are serialized when the last filter
    /// calls the next delegate.
    /// </remarks>
    /// <exception cref="InvalidCastException">The new value has another type.</exception>
    public abstract object? Request { get; set; }

    /// <summary>
    /// The result, after the next delegate has completed. On a client, the result of a streaming method is an <c>IAsyncEnumerable</c>, which a
    /// filter can replace or wrap.
    /// </summary>
    /// <exception cref="InvalidCastException">The new value has another type.</exception>
    public abstract object? Response { get; set; }

    /// <summary>Metadata that the client sends with the request. The client's filters can add to it.</summary>
    public RpcMetadata RequestMetadata
    {
        get => _requestMetadata ??= new RpcMetadata();
        internal set => _requestMetadata = value;
    }

    /// <summary>Metadata that the server sends before the response.</summary>
    public RpcMetadata ResponseMetadata
    {
        get => _responseMetadata ??= new RpcMetadata();
        internal set => _responseMetadata = value;
    }

    /// <summary>Metadata that the server sends at the end of the call.</summary>
    public RpcMetadata Trailers
    {
        get => _trailers ??= new RpcMetadata();
        internal set => _trailers = value;
    }

    /// <summary>Data that the filters and the handler of the call share.</summary>
    public IDictionary<object, object?> Items => _items ??= [];

    /// <summary>Whether the caller is outside, and reaches the server through a gateway or a web server.</summary>
    internal virtual bool IsForwarded => false;

    /// <summary>Whether the call is running at a server whose memory budget is full.</summary>
    internal virtual bool IsServerFull => false;

    /// <summary>Whether the call is over, so that only code that outlives it can have this context.</summary>
    internal virtual bool HasEnded => false;

    internal RpcMetadata? RequestMetadataOrNull => _requestMetadata;

    internal RpcMetadata? ResponseMetadataOrNull { get => _responseMetadata; private protected set => _responseMetadata = value; }

    internal RpcMetadata? TrailersOrNull { get => _trailers; private protected set => _trailers = value; }

    /// <summary>Names the limits of which this call or one of its callers holds a slot; null for none.</summary>
    internal virtual long[]? HeldLimits => null;

    /// <summary>The scope that a client was injected in; null without one.</summary>
    internal virtual ICallerScope? Scope => null;

    private protected Stack<Action<Exception?>> Completion => _completion ??= [];

    /// <summary>Adds code that runs when the call has ended, also if its response is a stream. The last one added runs first.</summary>
    /// <param name="callback">
    /// Gets the exception that has ended the call; null after success, and if a client stops reading a stream early.
    /// </param>
    public void OnCompleted(Action<Exception?> callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        Completion.Push(callback);
    }

    /// <summary>Returns a context that a client's filter passes to the next delegate, to give the rest of the call another token.</summary>
    /// <remarks>The new context has a copy of <see cref="RequestMetadata"/>. Its response also becomes that of this context.</remarks>
    /// <param name="cancellationToken">It replaces <see cref="CancellationToken"/>, so it should be linked to that token.</param>
    /// <exception cref="InvalidOperationException">The filter runs on a server.</exception>
    public virtual RpcCallContext WithCancellation(CancellationToken cancellationToken) =>
        throw new InvalidOperationException("Only a client's filter can give a call another cancellation token.");

    /// <summary>Runs the callbacks of <see cref="OnCompleted"/>, each only once, even if an earlier one throws.</summary>
    internal void Complete(Exception? error)
    {
        if (_completion?.TryPop(out var callback) == true)
        {
            try
            {
                callback(error);
            }
            finally
            {
                Complete(error);
            }
        }
    }

    /// <summary>Called when the code that handles this call makes a call of its own. Returns the time that this call has left.</summary>
    internal virtual TimeSpan? StartNestedCall() => RemainingTime;
}

/// <summary>Runs the next filter, or the call itself after the last one.</summary>
public delegate ValueTask RpcFilterDelegate(RpcCallContext context);

/// <summary>Code that runs around every call, on a client or a server.</summary>
/// <remarks>
/// Awaiting <c>next</c> runs the call, with all of a client's retries. On a server, it completes when the whole response stream was
/// sent; on a client, when the stream can be read. <see cref="RpcCallContext.OnCompleted"/> reports the end on both sides.
/// A filter can also set <see cref="RpcCallContext.Response"/> instead of calling <c>next</c>, throw an
/// <see cref="RpcFaultException"/>, or, for unary calls on a client, call <c>next</c> again.
/// </remarks>
public interface IRpcFilter
{
    /// <summary>Runs the filter for a call.</summary>
    ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next);
}

/// <summary>A filter that calls a delegate.</summary>
internal sealed class RpcInlineFilter(Func<RpcCallContext, RpcFilterDelegate, ValueTask> filter) : IRpcFilter
{
    /// <inheritdoc/>
    public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) => filter(context, next);
}

/// <summary>Gives access to the context of the call that is being handled.</summary>
public interface IRpcContextAccessor
{
    /// <summary>The context of the current call; null outside of a handler, and after the call has ended.</summary>
    /// <remarks>It's also available in async methods that the handler calls.</remarks>
    RpcCallContext? Context { get; }
}

/// <summary>Gives access to the context of the call that is being handled.</summary>
public sealed class RpcContextAccessor : IRpcContextAccessor
{
    private static readonly AsyncLocal<RpcCallContext?> CurrentContext = new();

    /// <inheritdoc/>
    public RpcCallContext? Context => CurrentContext.Value is { HasEnded: false } context ? context : null;

    internal static RpcCallContext? Current
    {
        get => CurrentContext.Value;
        set => CurrentContext.Value = value;
    }
}
