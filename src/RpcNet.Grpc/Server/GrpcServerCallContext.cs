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
    private HttpContext? _http;
    private Metadata? _trailers;
    private DateTime? _deadline;
    private Task? _headersSent;

    /// <param name="call">The call.</param>
    /// <param name="accessor">The application's accessor, which then returns the stand-in; null if it has none.</param>
    public GrpcServerCallContext(RpcCallContext call, IHttpContextAccessor? accessor)
    {
        (_call, _method, _accessor, CancellationTokenCore) = (call, call.Method, accessor, call.CancellationToken);
        accessor?.HttpContext = Http;
    }

    protected override string MethodCore => field ??= $"/{_method.FullName}";

    protected override string HostCore => "";

    protected override string PeerCore => field ??= $"{(_call.RemoteEndPoint!.AddressFamily == AddressFamily.InterNetworkV6 ? "ipv6" : "ipv4")}:{_call.RemoteEndPoint}";

    /// <remarks>gRPC code compares it with DateTime.UtcNow, whatever clock the host has.</remarks>
    protected override DateTime DeadlineCore => _deadline ??= _call.RemainingTime is { } left ? TimeProvider.System.GetUtcNow().UtcDateTime + left : DateTime.MaxValue;

    protected override Metadata RequestHeadersCore => field ??= _call.RequestMetadataOrNull.ToGrpc();

    protected override CancellationToken CancellationTokenCore { get; }

    protected override Metadata ResponseTrailersCore => _trailers ??= [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore => field ??= CreateAuthContext();

    protected override IDictionary<object, object> UserStateCore => Http.Items!;

    private HttpContext Http => _http ??= StandInHttpContext.Create(_call, this);

    /// <summary>Returns the call of a context, which an interceptor may have replaced with its own.</summary>
    public static RpcCallContext Find(ServerCallContext context) => (context as GrpcServerCallContext)?._call ?? RpcContextAccessor.Current!;

    public static IncomingCall CallOf(RpcCallContext context) => ((RpcNet.Server.Internal.ServerCallContext)context).Call;

    /// <summary>Completes when a message can follow the headers.</summary>
    public Task BeginMessagesAsync()
    {
        CollectHeaders();
        return _headersSent ??= Task.CompletedTask;
    }

    public void Cancel() => CallOf(_call).RequestCancel();

    public void Fail(RpcException error)
    {
        StatusCore = error.Status;
        foreach (var entry in error.Trailers == _trailers ? [] : error.Trailers)
        {
            ResponseTrailersCore.Add(entry);
        }
    }

    /// <summary>Passes the headers and trailers to the call, after the handler has returned or failed.</summary>
    public async ValueTask EndAsync()
    {
        _accessor?.HttpContext = null;
        CollectHeaders();
        await (_headersSent ??= Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_trailers is { Count: > 0 })
        {
            _call.Trailers.AddAll(_trailers);
        }
    }

    /// <exception cref="RpcFaultException">The handler has set or thrown a status other than OK.</exception>
    public void ThrowIfFailed()
    {
        if (StatusCore is { StatusCode: not StatusCode.OK } status)
        {
            throw new RpcFaultException((RpcStatusCode)status.StatusCode, status.Detail ?? "", innerException: status.DebugException);
        }
    }

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders)
    {
        ArgumentNullException.ThrowIfNull(responseHeaders);
        if (_headersSent is not null)
        {
            throw new InvalidOperationException("Response headers can only be sent once per call.");
        }

        CollectHeaders();
        _call.ResponseMetadata.AddAll(responseHeaders);
        return _headersSent = CallOf(_call).SendMetadataAsync().AsTask();
    }

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("Calls that a handler makes get its deadline without a propagation token. To cancel them too, pass context.CancellationToken.");

    private void CollectHeaders()
    {
        if (_headersSent is null && _http is not null)
        {
            StandInHttpContext.CopyResponseHeaders(_http, _call.ResponseMetadata);
        }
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
