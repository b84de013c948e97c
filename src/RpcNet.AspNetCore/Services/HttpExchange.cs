using Microsoft.AspNetCore.Http;

namespace RpcNet.AspNetCore.Services;

/// <summary>One request to a method, and its response.</summary>
internal sealed class HttpExchange(HttpContext http, HttpMethodModel model, TimeProvider time) : IDisposable
{
    public HttpContext Http => http;

    public RequestSide Request { get; } = new(http, model);

    public ResponseSide Response { get; } = new(http, model, time);

    /// <summary>Cancelled when the caller goes away.</summary>
    public CancellationToken Aborted { get; } = http.RequestAborted;

    public void Dispose()
    {
        Request.Dispose();
        Response.Dispose();
    }
}
