using System.Runtime.ExceptionServices;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>What the attempts of one call share, such as the deadline. The caller sees the outcome of one of them.</summary>
internal class ClientCall : ICallOwner
{
    private AttemptLoop? _loop;
    private CallRoute _route;
    private RpcEndpoint? _keyOwner;
    private RpcMetadata? _metadata;
    private CallStart _start;
    private bool _onlyAsks;
    private bool _hasDeliveredMetadata;
    private volatile bool _hasBegunStream;
    private volatile bool _hasReadInput;

    /// <summary>Null while the object is pooled, when the members of <see cref="ICallOwner"/> may still be called.</summary>
    private ChannelInvoker? _invoker;

    public ChannelContext Channel => _invoker!.Channel;

    public IRetryAdvisor? Advisor => _invoker?.Advisor;

    public RpcMethod Method { get; private set; } = null!;

    public RpcCallOptions? Options { get; private set; }

    /// <inheritdoc cref="CallSetup.Arguments"/>
    public MessageSnapshot? Arguments { get; set; }

    /// <summary>Null unless the call's input may be a Stream.</summary>
    public IStreamInput? Input { get; init; }

    /// <summary>Whether there can never be another server for this call.</summary>
    public bool HasOneServer { get; private set; }

    /// <summary>Whether an attempt goes on after its first answer.</summary>
    public bool HasResponseStream { get; init; }

    /// <summary>Cancels the attempts and the waits between them.</summary>
    public CancellationToken CancellationToken { get; set; }

    public TimeSpan? Timeout => _start.Timeout;

    public CallDeadline Deadline => _start.Deadline;

    /// <summary>The metadata of the attempt that counts.</summary>
    public ReceivedMetadata? Received { get; set; }

    /// <summary>Null unless a listener measures the call.</summary>
    public ClientSpan? Span { get; set; }

    public CallTracker Tracker { get; } = new();

    public string? AffinityKey => _route.Key;

    public CallLine? Line => Channel.Picker.FindLine(_route);

    public CallRoute Route => _route;

    /// <summary>It stays the same through retries and resumes, so the call keeps its place in any line.</summary>
    public CallSpan Lifetime => new(Channel.Time.GetElapsedTime(0, _start.At), CallSpan.Limit(Timeout));

    public long StartedAt => _start.At;

    public TimeSpan Age => _invoker?.Channel.Time.GetElapsedTime(_start.At) ?? TimeSpan.Zero;

    public long[]? HeldLimits => _start.HeldLimits;

    /// <summary>How many attempts have begun.</summary>
    public int Attempts { get; private set; }

    /// <summary>Null unless the client has given the call a token.</summary>
    public AttemptCredentials? Credentials { get; private set; }

    /// <summary>Null unless a server has accepted the call's token and given it a ticket.</summary>
    public JoinedCaller? Joined { get; set; }

    public AttemptLoop Loop => _loop ??= new AttemptLoop(this);

    public CallTraits Traits => new(Method, Timeout, Channel.Retries.MaxAttempts, WaitsForReady)
    {
        WaitsWhenFull = Line is not null,
        WaitsAnywhere = WaitsAnywhere,
        HasChosenServer = _invoker!.OnlyServer is not null,
        RestartTimeout = Channel.RestartTimeout,
        IsOwnServerFull = _start.IsNested ? static () => RpcContextAccessor.Current is { IsServerFull: true } : null,
        Route = _route,
        Advisor = Advisor,
    };

    /// <inheritdoc cref="RetryState.IsCommitted"/>
    public bool IsCommitted => IsBound || _invoker?.OnlyServer is not null;

    /// <summary>Whether the call can't even be sent to the same server again.</summary>
    public bool IsBound => (Advisor?.IsCommitted ?? (_hasBegunStream || HasUsedUpInput)) || IsOrphaned;

    public ConnectionWait ConnectionWait =>
        HasOneServer && WaitsForReady ? ConnectionWait.UntilReady
        : !HasOneServer && _invoker?.Channel.Selector.Endpoints.Length > 1 ? ConnectionWait.None
        : ConnectionWait.Once;

    public bool SurvivesRefusal => _invoker?.OnlyServer is null;

    public bool IsOrphaned => _invoker is { Channel.IsClosed: true };

    /// <summary>Whether filters or a token may have taken time before the first attempt.</summary>
    protected bool MayHaveWaited => _start is not { Listener: null, Token: null };

    private bool HasUsedUpInput => _hasReadInput && Input is not { CanRepeat: true };

    private bool WaitsForReady => Options is { WaitForReady: true };

    private bool WaitsAnywhere => !HasOneServer && (AffinityKey is null || !Channel.Selector.HasKeyOwners);

    public void Start(ChannelInvoker invoker, RpcMethod method, in CallStart start, CancellationToken cancellationToken)
    {
        invoker.Channel.Budget.Earn();
        _invoker = invoker;
        _start = start;
        Method = method;
        Options = start.Options;
        CancellationToken = cancellationToken;
        HasOneServer = invoker.OnlyServer is not null || invoker.Channel.Selector.Pool.IsFixed;
    }

    /// <summary>Decides where the call belongs and what it carries, for all attempts.</summary>
    /// <param name="contractKey">The argument with [RpcAffinityKey].</param>
    public void Prepare(string? contractKey)
    {
        if (Options is { NamedUser: not null, User: null })
        {
            throw Faults.CannotCallAsUser();
        }

        _route = Channel.Selector.Route(Options?.AffinityKey ?? contractKey, Options?.Metadata, Method);
        if (Options is { IsForwarded: true } && Channel.AgentBorder is { } border)
        {
            Options = border.Limit(Options);
        }

        if (_route.Canary is { } canary && _invoker!.OnlyServer is null)
        {
            Options = canary.WriteSide(Options, _route.IsCanary);
        }

        _metadata = Options is { SiteKeys: { Count: > 0 } siteKeys } ? SiteMetadata.Write(Options.Metadata, siteKeys) : Options?.Metadata?.TakeSnapshot();
    }

    /// <summary>Follows <see cref="Prepare"/>. It doesn't wait for a server, so the caller's scope and request are still there.</summary>
    public ValueTask AddTokenAsync()
    {
        return _start.Token is { } source ? FetchAsync(source) : default;

        async ValueTask FetchAsync(ICallToken source) =>
            Credentials = await AttemptCredentials.FetchAsync(this, source, _metadata).ConfigureAwait(false);
    }

    public bool CanMove()
    {
        if (_invoker?.Channel is not { } channel)
        {
            return false;
        }

        var hasAttemptsLeft = _loop?.HasAttemptsLeft ?? channel.Retries.MaxAttempts > 1;
        var stuck = new StuckAttempt(Method, IsCommitted, hasAttemptsLeft, _keyOwner) { OnlyAsks = _onlyAsks };
        return Failover.Moves(stuck, channel.Picker);
    }

    public IDisposable? WatchWait(string limit) => _start.IsNested ? _invoker?.Channel.Recorder.WatchNestedWait(Method, limit) : null;

    /// <summary>Ties the call to its current attempt, because a stream has begun that can't be repeated.</summary>
    public void Commit() => _hasBegunStream = true;

    /// <summary>Ties the call to its current attempt, unless its input can be read again.</summary>
    public void OnReadingInput() => _hasReadInput = true;

    public Attempt Pick(ReadOnlySpan<RpcEndpoint> excluded, CallRoute? route = null) => _invoker!.OnlyServer is { } only
        ? Channel.Picker.Pick(Method, only)
        : Line?.IsAheadOf(this) == true && excluded.IsEmpty && EndpointSelector.IsLoad(Method) ? default
        : Channel.Picker.Pick(Method, route ?? _route, excluded);

    public Attempt Pick(LineTurn turn) =>
        _invoker!.OnlyServer is { } only ? Channel.Picker.Pick(Method, only) : Channel.Picker.Pick(Method, turn);

    /// <summary>Fills in an attempt that is about to be sent.</summary>
    public Attempt Begin(in Attempt attempt)
    {
        Attempts++;
        Span?.Server = attempt.Endpoint.Address;
        _onlyAsks = attempt.Slot is { OnlyAsks: true };
        _keyOwner = _route.IsSticky ? attempt.Endpoint : null;
        return attempt with { Received = CreateReceived(), StartedAt = HasOneServer ? 0 : Channel.Recorder.OnSending(Method, attempt) };
    }

    public CallSetup SetupOf(in Attempt attempt) => new(this, Deadline, attempt.Metadata ?? Credentials?.Metadata ?? _metadata, attempt.Received)
    {
        Arguments = Arguments,
        IsForwarded = Options is { IsForwarded: true },
        User = Options?.User,
        Slot = attempt.Slot,
        Caller = attempt.Caller,
        WaitsAnywhere = WaitsAnywhere,
        Stream = Input?.Info,
        Range = Options?.Range,
    };

    /// <summary>Makes all attempts of the call.</summary>
    public ValueTask<RunOutcome<T>> RunAsync<T>(SendAttempt<T> send)
    {
        CancellationToken.ThrowIfCancellationRequested();
        Channel.ThrowIfClosed(hasStarted: false, mayHaveExecuted: false);
        var first = Pick([]);
        return Loop.RunAsync(send, first, IsReady(first));
    }

    /// <summary>Waits for the call's outcome, and passes it to the caller with the server's metadata.</summary>
    public async ValueTask<AttemptResult<T>> FinishAsync<T>(ValueTask<RunOutcome<T>> running)
    {
        var outcome = await running.ConfigureAwait(false);
        Received = outcome.Received;
        Finish();
        if (outcome.Fault is not null)
        {
            ExceptionDispatchInfo.Throw(outcome.Fault);
        }

        return new(outcome.Result);
    }

    /// <summary>Passes the server's metadata to the caller, once.</summary>
    public void DeliverMetadata()
    {
        if (Received is not null && _start.Listener is { } listener)
        {
            listener.OnReceived(Received);
        }
        else if (!_hasDeliveredMetadata && Received?.Metadata is { } metadata)
        {
            _hasDeliveredMetadata = true;
            Options!.OnResponseMetadata?.Invoke(metadata);
        }
    }

    /// <summary>Passes the rest of the server's metadata to the caller, when the call has ended.</summary>
    public void Finish()
    {
        DeliverMetadata();
        if (_start.Listener is null && Received?.Trailers is { } trailers)
        {
            Options!.OnTrailers?.Invoke(trailers);
        }
    }

    /// <summary>Waits for a task, but no longer than a limit and the deadline. Only the caller's cancellation throws.</summary>
    public async ValueTask WaitAsync(Task task, TimeSpan? limit)
    {
        if (!task.IsCompleted)
        {
            using var scope = new DeadlineScope(Method, Deadline, CancellationToken);
            var timeout = limit is null ? System.Threading.Timeout.InfiniteTimeSpan : Timestamps.RoundUp(limit.Value);
            await task.WaitAsync(timeout, Channel.Time, scope.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        CancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Whether a first attempt leaves nothing to decide. With nowhere else to go, the attempt itself waits for the connection.</summary>
    protected bool IsReady(in Attempt first) =>
        first.Lease is { } lease
        && (HasOneServer || lease.Subchannel.IsConnected)
        && !Channel.Picker.HasLine(first.Endpoint, Method);

    /// <summary>Drops what belongs to the caller, before the object is used for another call.</summary>
    protected void Reset()
    {
        // The pool must not keep the method's assembly loaded. CanMove may still read the property, so it's never null.
        Method = ChannelContext.Connect;
        _invoker = null;
        _loop = null;
        _route = default;
        _keyOwner = null;
        _start = default;
        Attempts = 0;
        Credentials = null;
        Joined = null;
        _hasDeliveredMetadata = false;
        Options = null;
        Arguments = null;
        _metadata = null;
        CancellationToken = default;
        Span = null;
        Received = null;
    }

    private ReceivedMetadata? CreateReceived() => _start.Listener is null && Options is null or { OnResponseMetadata: null, OnTrailers: null }
        ? null
        : new ReceivedMetadata { OnEarly = Options?.OnEarlyMetadata, OnOpened = _start.Listener?.OnOpened };
}
