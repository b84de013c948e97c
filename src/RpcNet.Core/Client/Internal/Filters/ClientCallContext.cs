using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>What a client's filters see of a call, apart from its messages.</summary>
internal abstract class ClientCallContext(FilteredInvoker invoker, CancellationToken cancellationToken) : RpcCallContext, ICallListener
{
    private CancellationToken _cancellationToken = cancellationToken;
    private CallStart _start;
    private ITransportConnection? _connection;
    private bool _hasReportedMetadata;

    public override RpcCallSide Side => RpcCallSide.Client;

    public override CancellationToken CancellationToken => _cancellationToken;

    public override TimeSpan? RemainingTime => _start.Deadline.Remaining;

    public override IPEndPoint? RemoteEndPoint => _connection?.RemoteEndPoint;

    public override X509Certificate2? PeerCertificate => _connection?.RemoteCertificate;

    public override IServiceProvider? Services => Scope?.Services ?? invoker.Filters.Services;

    public override ClaimsPrincipal User
    {
        get => new(new ClaimsIdentity());
        set => throw new InvalidOperationException("Only the server of a call can set its user.");
    }

    public virtual Action<ITransportConnection>? OnOpened => null;

    internal override bool IsForwarded => Options is { IsForwarded: true };

    internal override ICallerScope? Scope => AdaptedCalls.ScopeOf(Options);

    protected FilteredInvoker Invoker => invoker;

    protected RpcCallOptions? Options => _start.Options;

    /// <summary>The context whose <see cref="WithCancellation"/> has made this one. It gets the answer too.</summary>
    protected ClientCallContext? Outer { get; private set; }

    /// <summary>Makes the call. This is the <c>next</c> of the last filter.</summary>
    public abstract ValueTask SendAsync();

    public override RpcCallContext WithCancellation(CancellationToken cancellationToken)
    {
        // The copy shares these with this context.
        _ = Items;
        _ = Completion;

        var inner = (ClientCallContext)MemberwiseClone();
        inner.Outer = this;
        inner._cancellationToken = cancellationToken;
        inner.RequestMetadata = RequestMetadata.Copy();
        return inner;
    }

    public void OnReceived(ReceivedMetadata received) => SetAnswer(received.Connection, received.Metadata, received.Trailers);

    protected void Begin(RpcCallOptions? options)
    {
        _start = CallStart.Take(invoker.Inner.Channel, Method, options);

        // The caller may add to its metadata while a filter waits.
        if (Options?.Metadata is { } metadata && metadata != RpcMetadata.Empty)
        {
            RequestMetadata.AddAll(metadata.TakeSnapshot());

            // What ForwardMetadata has copied comes before the metadata of the caller's own code.
            RequestMetadata.MarkReceived(IsForwarded ? metadata.Count : metadata.Count - (options?.Metadata?.Count ?? 0));
        }
    }

    /// <summary>Called when the filters wait, so that the caller goes on.</summary>
    protected void StartToken()
    {
        if (_start.Token is { } token && !AttemptCredentials.AreIn(RequestMetadataOrNull))
        {
            token.Start(CancellationToken);
        }
    }

    /// <summary>Forgets the answer to an earlier <c>next</c>, and returns the start of the call as the filters have left it.</summary>
    protected CallStart BeginSending()
    {
        SetAnswer(connection: null, metadata: null, trailers: null);

        var options = Options;
        if (RequestMetadataOrNull is { } metadata)
        {
            options = options is { IsForwarded: true } ? SiteMetadata.Apply(options, metadata) : WithMetadata(options, metadata);
        }

        return _start with { Options = options, Listener = this };

        static RpcCallOptions WithMetadata(RpcCallOptions? options, RpcMetadata metadata) =>
            options is null ? new RpcCallOptions { Metadata = metadata } : options with { Metadata = metadata };
    }

    protected void SetAnswer(ITransportConnection? connection, RpcMetadata? metadata, RpcMetadata? trailers)
    {
        for (var context = this; context is not null; context = context.Outer)
        {
            context._connection = connection;
            context.ResponseMetadataOrNull = metadata;
            context.TrailersOrNull = trailers;
        }
    }

    /// <summary>Gives the caller the server's metadata as the filters have left it, once.</summary>
    protected void ReportMetadata()
    {
        if (!_hasReportedMetadata && ResponseMetadataOrNull is { Count: > 0 } metadata)
        {
            _hasReportedMetadata = true;
            Options?.OnResponseMetadata?.Invoke(metadata);
        }
    }

    /// <param name="error">What the caller gets; null for success.</param>
    protected void End(Exception? error)
    {
        Complete(error);
        ReportMetadata();
        if (TrailersOrNull is { Count: > 0 } trailers)
        {
            Options?.OnTrailers?.Invoke(trailers);
        }
    }
}
