using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace RpcNet.Grpc.Server;

/// <summary>Creates what GetHttpContext() returns in a call that didn't come over HTTP: the user, the services, the headers and the peer.</summary>
internal static class StandInHttpContext
{
    /// <summary>Where grpc-dotnet looks for the HttpContext of a context that isn't its own.</summary>
    private const string UserStateKey = "__HttpContext";

    public static HttpContext Create(RpcCallContext call, ServerCallContext context)
    {
        var http = new DefaultHttpContext { User = call.User, RequestServices = call.Services!, RequestAborted = call.CancellationToken };
        http.Items[UserStateKey] = http;
        http.Features.Set<IServerCallContextFeature>(new Feature(context));
        http.Connection.RemoteIpAddress = call.RemoteEndPoint?.Address;
        http.Connection.RemotePort = call.RemoteEndPoint?.Port ?? 0;
        http.Connection.ClientCertificate = call.PeerCertificate;
        http.Request.Method = HttpMethods.Post;
        http.Request.IsHttps = true;
        http.Request.Path = new PathString($"/{call.Method.FullName}");
        http.Request.ContentType = "application/grpc";
        foreach (var (key, value) in call.RequestMetadataOrNull ?? RpcMetadata.Empty)
        {
            http.Request.Headers.Append(key, value.ToString());
        }

        return http;
    }

    public static void CopyResponseHeaders(HttpContext http, RpcMetadata metadata)
    {
        foreach (var (name, values) in http.Response.Headers)
        {
            foreach (var value in values)
            {
                OutsideHeaders.Add(metadata, name, value ?? "");
            }
        }
    }

    private sealed record Feature(ServerCallContext ServerCallContext) : IServerCallContextFeature;
}
