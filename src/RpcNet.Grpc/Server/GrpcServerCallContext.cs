using System.Net.Sockets;
using System.Security.Claims;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using RpcNet.Grpc.Calls;
using RpcNet.Server.Internal;
using ServerCallContext = Grpc.Core.ServerCallContext;

namespace RpcNet.Grpc.Server;

/// <summary>What a gRPC handler sees of an RpcNet call.</summary>
internal sealed class GrpcServerCallContext : ServerCallContext
{
    private const string AlternativeName = "x509_subject_alternative_name";
    private const string CommonName = "x509_common_name";

    private readonly RpcCallContext _call;
    private readonly RpcMethod _method;
    private readonly IHttpContextAccessor? _accessor;
    private readonly Endpoint _endpoint;
    private StandInHttpContext? _standIn;
    private Metadata? _trailers;
    private DateTime? _deadline;
    private Task? _headersSent;
    private volatile bool _isCancelled;

    /// <param name="call">The call.</param>
    /// <param name="endpoint">The stand-in's endpoint.</param>
    /// <param name="accessor">The application's accessor, which then returns the stand-in; null if it has none.</param>
    public GrpcServerCallContext(RpcCallContext call, Endpoint endpoint, IHttpContextAccessor? accessor)
    {
        (_call, _method, _endpoint, _accessor, CancellationTokenCore) = (call, call.Method, endpoint, accessor, call.CancellationToken);
        accessor?.HttpContext = Http;
    }

    protected override string MethodCore => field ??= $"/{_method.FullName}";

    protected override string HostCore => CallHeaders.HostOf(_call).Value!;

    protected override string PeerCore => field ??= $"{(_call.RemoteEndPoint!.AddressFamily == AddressFamily.InterNetworkV6 ? "ipv6" : "ipv4")}:{_call.RemoteEndPoint}";

    /// <remarks>gRPC code compares it with DateTime.UtcNow, whatever clock the host has.</remarks>
    protected override DateTime DeadlineCore => _deadline ??= _call.RemainingTime is { } left ? TimeProvider.System.GetUtcNow().UtcDateTime + left : DateTime.MaxValue;

    protected override Metadata RequestHeadersCore => field ??=
        [.. _call.RequestMetadataOrNull.ToGrpc().Where(static e => e.Key is not (CallHeaders.Encoding or CallHeaders.Host))];

    protected override CancellationToken CancellationTokenCore { get; }

    protected override Metadata ResponseTrailersCore => _trailers ??= [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore => field ??= CreateAuthContext();

    protected override IDictionary<object, object> UserStateCore => Http.Items!;

    private HttpContext Http => (_standIn ??= new StandInHttpContext(_call, this, _endpoint, Cancel)).Http;

    /// <summary>Returns the call of a context, which an interceptor may have replaced with its own.</summary>
    public static RpcCallContext Find(ServerCallContext context) => (context as GrpcServerCallContext)?._call ?? RpcContextAccessor.Current!;

    public static IncomingCall CallOf(RpcCallContext context) => ((RpcNet.Server.Internal.ServerCallContext)context).Call;

    /// <summary>Completes when a message can follow the headers.</summary>
    public Task BeginMessagesAsync() => _headersSent ??= _standIn?.StartAsync(_call.ResponseMetadata) ?? Task.CompletedTask;

    public void Cancel()
    {
        // The token follows on another thread, perhaps after the handler has returned.
        _isCancelled = true;
        CallOf(_call).RequestCancel();
    }

    public void Fail(RpcException error)
    {
        StatusCore = error.Status;
        foreach (var entry in error.Trailers == _trailers ? [] : error.ListPassedTrailers())
        {
            ResponseTrailersCore.Add(entry);
        }
    }

    /// <summary>Passes the headers and trailers to the call, after the handler has returned or failed.</summary>
    public async ValueTask EndAsync()
    {
        try
        {
            // The handler has had the outcome of headers that it has sent itself.
            await (_headersSent is { } sent ? sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing) : BeginMessagesAsync().ConfigureAwait(false));
        }
        finally
        {
            await (_standIn?.CompleteAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            _accessor?.HttpContext = null;
        }

        if (_trailers is { Count: > 0 })
        {
            _call.Trailers.AddAll(_trailers);
        }
    }

    /// <exception cref="RpcFaultException">The call was aborted or cancelled, or the handler has set or thrown a failure.</exception>
    public void ThrowIfFailed()
    {
        if (_standIn is { IsAborted: true })
        {
            throw new RpcFaultException(RpcStatusCode.Internal, "The server aborted the call.");
        }

        if (StatusCore is { StatusCode: not StatusCode.OK } status)
        {
            throw ToFault(status);
        }

        // A handler that stops when it's cancelled returns normally, but its answer isn't complete.
        if (_isCancelled || CancellationTokenCore.IsCancellationRequested)
        {
            throw new RpcFaultException(RpcStatusCode.Cancelled, $"{_method.FullName} was cancelled.");
        }
    }

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders)
    {
        ArgumentNullException.ThrowIfNull(responseHeaders);
        if (_headersSent is not null)
        {
            throw new InvalidOperationException("Response headers can only be sent once per call.");
        }

        _call.ResponseMetadata.AddAll(responseHeaders);
        return _headersSent = SendAsync();

        async Task SendAsync()
        {
            await (_standIn?.StartAsync(_call.ResponseMetadata) ?? Task.CompletedTask).ConfigureAwait(false);
            await CallOf(_call).SendMetadataAsync().ConfigureAwait(false);
        }
    }

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("Calls that a handler makes get its deadline without a propagation token. To cancel them too, pass context.CancellationToken.");

    /// <summary>The dispatcher decides what the caller learns of a nested call that has failed, and logs the rest.</summary>
    private static RpcFaultException ToFault(Status status)
    {
        if (status.DebugException is RpcFaultException nested
            && (StatusCode)nested.Status == status.StatusCode
            && PublicFaults.Describe(nested) == status.Detail)
        {
            return PublicFaults.PassOnText(nested);
        }

        return new RpcFaultException((RpcStatusCode)status.StatusCode, status.Detail ?? "", innerException: status.DebugException);
    }

    private AuthContext CreateAuthContext()
    {
        var claims = _call.PeerCertificate is { } certificate ? CertificateIdentity.Create(certificate).Claims : [];
        var properties = claims.Where(static c => c.Type is ClaimTypes.Dns or ClaimTypes.Name)
            .Select(static c => AuthProperty.Create(c.Type == ClaimTypes.Dns ? AlternativeName : CommonName, System.Text.Encoding.UTF8.GetBytes(c.Value)))
            .GroupBy(static p => p.Name)
            .ToDictionary(static g => g.Key, static g => g.ToList());
        return new AuthContext(Array.Find([AlternativeName, CommonName], properties.ContainsKey), properties);
    }
}
