using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>The call context that a client's filters see.</summary>
internal abstract class ClientCallContext : RpcCallContext
{
    public ClientConnection? Connection { get; set; }

    public override ClaimsPrincipal User
    {
        get => new(new ClaimsIdentity());
        set => throw new InvalidOperationException("Only the server of a call can set its user.");
    }
}

internal sealed class ClientCallContext<TRequest, TResponse> : ClientCallContext
{
    private readonly CallSetup _setup;
    private readonly IServiceProvider? _services;
    private readonly CallOrigin? _origin;
    private readonly FilterTurns? _turns;
    private RunToken? _token;
    private MessageSnapshot? _sentArguments;
    private bool _hasResponse;

    /// <summary>Whether a filter has set the request, or has got an object that it may have changed.</summary>
    private bool _hasOwnRequest;
    private bool _hasSetRequest;

    public ClientCallContext(
        RpcMethod method,
        TRequest request,
        CallSetup setup,
        IServiceProvider? services,
        CancellationToken cancellationToken)
    {
        Method = method;
        TypedRequest = request;
        _setup = setup;
        _services = services;
        CancellationToken = cancellationToken;
        _origin = setup.Owner.Origin;
        if (_origin is not null)
        {
            _turns = new FilterTurns(_origin);
            _origin.HaveFiltersStarted = true;
        }

        if (setup.Metadata is { Count: > 0 })
        {
            RequestMetadata.AddAll(setup.Metadata);
        }
    }

    internal override bool IsForwarded => _setup.IsForwarded;

    public override RpcCallSide Side => RpcCallSide.Client;

    public override RpcMethod Method { get; }

    public override CancellationToken CancellationToken { get; }

    public override IPEndPoint? RemoteEndPoint => Connection?.Transport.RemoteEndPoint;

    public override X509Certificate2? PeerCertificate => Connection?.Transport.RemoteCertificate;

    public override IServiceProvider? Services
    {
        get
        {
            var services = OpenScope ?? _services;
            return services is not null && _origin is { HasEnded: true } ? _origin.Watch(services, OnCallerNeeded) : services;
        }
    }

    internal override IServiceProvider? OpenScope => _setup.Scope?.Services;

    public override TimeSpan? RemainingTime => _setup.Deadline.Remaining;

    public override object? Request
    {
        get
        {
            _turns?.OnArgumentsUsed();
            if (!_hasOwnRequest && Arguments is { HasFailed: false } arguments)
            {
                TypedRequest = CopyArguments(arguments);
                _hasOwnRequest = true;
            }

            return TypedRequest;
        }

        set
        {
            _turns?.OnArgumentsUsed();
            TypedRequest = (TRequest)value!;
            _hasOwnRequest = true;
            _hasSetRequest = true;
        }
    }

    public override object? Response
    {
        get => TypedResponse;
        set => TypedResponse = (TResponse)value!;
    }

    public TRequest TypedRequest { get; private set; }

    public TResponse? TypedResponse
    {
        get;
        set
        {
            field = value;
            _hasResponse = true;
        }
    }

    /// <summary>The response that the caller gets once all filters have run.</summary>
    /// <exception cref="RpcFaultException">Internal; a filter has neither called next nor set the response.</exception>
    public TResponse FinalResponse => _hasResponse || typeof(TResponse) == typeof(RpcEmpty) ? TypedResponse! : throw CreateNoResponseFault();

    public FilterRun? Filters => _setup.Filters;

    private MessageSnapshot<TRequest>? Arguments => (MessageSnapshot<TRequest>?)_setup.Arguments;

    public RpcFaultException CreateNoResponseFault()
    {
        var error = Faults.MissingResponse(Method);
        return new RpcFaultException(RpcStatusCode.Internal, error.Message, innerException: error);
    }

    /// <summary>Runs the filters of a call whose response is a stream.</summary>
    public async ValueTask RunAsync(RpcFilterDelegate pipeline)
    {
        try
        {
            await Start(pipeline).ConfigureAwait(false);
        }
        finally
        {
            WriteBack(current: null);
        }
    }

    /// <summary>Runs the filters of a call that has one response, and returns it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<TResponse> RunForResponseAsync(RpcFilterDelegate pipeline)
    {
        try
        {
            await Start(pipeline).ConfigureAwait(false);
        }
        finally
        {
            DeliverMetadata();
            WriteBack(current: null);
        }

        return FinalResponse;
    }

    /// <summary>Starts an attempt and discards the metadata of earlier ones.</summary>
    public CallSetup StartAttempt()
    {
        ResetAnswer();
        return (Filters?.Current?.Setup ?? _setup) with
        {
            Arguments = _sentArguments,
            Metadata = _setup.IsForwarded ? _setup.Metadata : RequestMetadataOrNull,
            Context = this,
        };
    }

    /// <summary>Whether a fault belongs to the wait for a slot: it's a ticket, or the call goes back into its line.</summary>
    public bool IsPartOfWait(RpcFaultException fault)
    {
        var setup = Filters?.Current?.Setup ?? _setup;
        if (setup.Credentials is { ReturnsIfRejected: true } && AttemptCredentials.AreUnauthenticated(fault))
        {
            return true;
        }

        var onlyAsks = setup.Slot is { OnlyAsks: true };
        var isRefusal = fault.Status is RpcStatusCode.Unavailable or RpcStatusCode.ResourceExhausted;
        return fault.SlotTicket != SlotTickets.None || (onlyAsks && isRefusal);
    }

    /// <summary>Waits until a call with a ticket has its next attempt. Throws the fault if the filters have to see it.</summary>
    public ValueTask PauseAsync(RpcFaultException ticket)
    {
        if (Filters is null || !Filters.TryPause(ticket, out var resumed))
        {
            throw ticket;
        }

        return ResumeAfterAsync(resumed);
    }

    /// <summary>Called when the last filter calls next. Takes what the filters have made, and waits if the run is paused.</summary>
    public ValueTask BeginNextAsync()
    {
        _sentArguments = TakeArguments();
        return Filters?.TakeOver() is { } resumed ? ResumeAfterAsync(resumed) : default;
    }

    private ValueTask Start(RpcFilterDelegate pipeline)
    {
        var running = pipeline(this);
        _turns?.HasWaited = true;
        return running;
    }

    private TRequest CopyArguments(MessageSnapshot<TRequest> arguments)
    {
        try
        {
            return arguments.GetFiltersCopy();
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw Faults.RequestFailure(Method, e);
        }
    }

    /// <summary>Returns the arguments to send; null for those in <see cref="TypedRequest"/>, as after a stream has resumed.</summary>
    private MessageSnapshot? TakeArguments()
    {
        if (_turns is { HasOutdatedArguments: true })
        {
            return RepeatEarlierAttempt(_origin!);
        }

        if (!_hasOwnRequest || Arguments is not { } original)
        {
            return Arguments;
        }

        var changed = original.TakeIfChanged(TypedRequest);
        _origin?.LastSent = new KeptAttempt(changed, RequestMetadata.TakeSnapshot(), _origin.ListEntriesOfArguments());
        WriteBack(_hasSetRequest ? null : changed ?? original);
        return changed ?? original;
    }

    /// <summary>Returns the earlier arguments, and restores the metadata that was made for them, such as a signature.</summary>
    private MessageSnapshot<TRequest>? RepeatEarlierAttempt(CallOrigin origin)
    {
        var changed = (MessageSnapshot<TRequest>?)origin.LastSent?.ChangedArguments;
        if (Arguments is null)
        {
            // A resumed stream has a new position, so its earlier arguments can't stand in.
            return changed is null ? null : throw CallOrigin.CreateRefusal(typeof(TRequest));
        }

        var earlier = changed ?? Arguments;
        if (origin.LastSent is { } sent && _hasOwnRequest && earlier.TakeIfChanged(TypedRequest) is not null)
        {
            // Any entry may depend on another one. Only a rejection shows that those of the other filters must be new.
            var outdated = origin.ListEntriesOfArguments();
            var entries = _setup.Credentials is { IsRenewal: true }
                ? RequestMetadata.Where(entry => !outdated.Contains(entry)).Concat(sent.Entries)
                : sent.Metadata;
            RequestMetadata = [];
            RequestMetadata.AddAll([.. entries]);
        }

        return earlier;
    }

    /// <inheritdoc cref="FiltersCopy{T}.WriteBack"/>
    private void WriteBack(MessageSnapshot<TRequest>? current)
    {
        if (_hasOwnRequest && _turns is not { HasOutdatedArguments: true })
        {
            Arguments?.OfFilters?.WriteBack(current);
        }
    }

    private async ValueTask ResumeAfterAsync(Task resumed)
    {
        await resumed.ConfigureAwait(false);
        if (_token is not null && Filters!.Current!.Setup.Credentials is { Caller.MayRenew: true })
        {
            await _token.RefreshAsync(RequestMetadata, CancellationToken).ConfigureAwait(false);
        }
    }

    internal override ValueTask AuthorizeAsync(TokenSource source)
    {
        _token ??= new RunToken(_origin, _turns, _setup.Scope, _services, _setup.Credentials is { IsRenewal: true });
        return _token.AddAsync(RequestMetadata, source, CancellationToken);
    }

    internal override void BeginTurn(int position) => _turns?.Begin(position, RequestMetadata);

    internal override void EndTurn(int position)
    {
        if (_turns is not null)
        {
            RequestMetadata = _turns.End(position, RequestMetadata);
        }
    }

    internal override void OnCallerNeeded(Type service, CallerSource source) => _turns?.OnCallerNeeded(service, source);

    /// <summary>Keeps the metadata for the caller as the filters have left it.</summary>
    private void DeliverMetadata()
    {
        _setup.Received?.Metadata = ResponseMetadataOrNull is { Count: > 0 } metadata ? metadata : null;
        _setup.Received?.Trailers = TrailersOrNull is { Count: > 0 } trailers ? trailers : null;
    }
}
