using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RpcNet.Grpc.Calls;

namespace RpcNet.Grpc.Server;

/// <summary>What GetHttpContext() returns in a call that didn't come over HTTP, and the features behind it.</summary>
internal sealed class StandInHttpContext : HttpResponseFeature, IServerCallContextFeature, IHttpRequestLifetimeFeature
{
    /// <summary>Where grpc-dotnet looks for the HttpContext of a context that isn't its own.</summary>
    private const string UserStateKey = "__HttpContext";

    private readonly Stack<(Func<object, Task> Callback, object State)> _onStarting = new();
    private readonly Stack<(Func<object, Task> Callback, object State)> _onCompleted = new();
    private readonly Action _cancel;
    private bool _hasStarted;

    /// <param name="call">The call.</param>
    /// <param name="context">Its context for gRPC code.</param>
    /// <param name="endpoint">Has the attributes of the class and the method.</param>
    /// <param name="cancel">Cancels the call.</param>
    public StandInHttpContext(RpcCallContext call, ServerCallContext context, Endpoint endpoint, Action cancel)
    {
        (ServerCallContext, RequestAborted, _cancel) = (context, call.CancellationToken, cancel);
        var http = Http = new DefaultHttpContext { User = call.User, RequestServices = call.Services! };
        http.Items[UserStateKey] = http;
        http.Features.Set<IServerCallContextFeature>(this);
        http.Features.Set<IHttpResponseFeature>(this);
        http.Features.Set<IHttpRequestLifetimeFeature>(this);
        http.SetEndpoint(endpoint);
        http.Connection.RemoteIpAddress = call.RemoteEndPoint?.Address;
        http.Connection.RemotePort = call.RemoteEndPoint?.Port ?? 0;
        http.Connection.ClientCertificate = call.PeerCertificate;
        http.Request.Method = HttpMethods.Post;
        http.Request.IsHttps = true;
        http.Request.Path = new PathString($"/{call.Method.FullName}");
        http.Request.ContentType = "application/grpc";
        foreach (var (key, value) in call.RequestMetadataOrNull ?? RpcMetadata.Empty)
        {
            http.Request.Headers.Append(key == CallHeaders.Encoding ? "grpc-encoding" : key, value.ToString());
        }

        http.Request.Headers.Remove(CallHeaders.Host);
        http.Request.Host = CallHeaders.HostOf(call);
    }

    public HttpContext Http { get; }

    public ServerCallContext ServerCallContext { get; }

    public CancellationToken RequestAborted { get; set; }

    public bool IsAborted { get; private set; }

    public override bool HasStarted => _hasStarted;

    public override void OnStarting(Func<object, Task> callback, object state) => _onStarting.Push((callback, state));

    public override void OnCompleted(Func<object, Task> callback, object state) => _onCompleted.Push((callback, state));

    public void Abort()
    {
        IsAborted = true;
        _cancel();
    }

    /// <summary>Runs the callbacks of OnStarting, and adds the response's headers to the metadata.</summary>
    public async Task StartAsync(RpcMetadata metadata)
    {
        while (_onStarting.TryPop(out var next))
        {
            await next.Callback(next.State).ConfigureAwait(false);
        }

        _hasStarted = true;
        OutsideHeaders.AddAll(metadata, Headers);
    }

    /// <summary>Runs all callbacks of OnCompleted and RegisterForDispose, also if one fails.</summary>
    public async Task CompleteAsync()
    {
        try
        {
            while (_onCompleted.TryPop(out var next))
            {
                await next.Callback(next.State).ConfigureAwait(false);
            }
        }
        finally
        {
            await (_onCompleted.Count > 0 ? CompleteAsync() : Task.CompletedTask).ConfigureAwait(false);
        }
    }
}
