using Microsoft.AspNetCore.Http;

namespace RpcNet.AspNetCore.Services;

/// <summary>One request to a method, and its response.</summary>
/// <param name="http">The request.</param>
/// <param name="model">The method.</param>
/// <param name="limits">What the request may use.</param>
/// <param name="memory">Where it counts.</param>
/// <param name="time">The clock.</param>
/// <param name="stopped">Cancelled when the host has waited long enough for streams.</param>
internal sealed class HttpExchange(
    HttpContext http, HttpMethodModel model, RequestLimits limits, RequestMemory memory, TimeProvider time, CancellationToken stopped)
    : IDisposable
{
    private readonly CancellationTokenSource? _ofStream =
        model.Method.Kind == RpcMethodKind.Unary ? null : CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopped);

    public HttpContext Http => http;

    public HttpMethodModel Model => model;

    public RequestLimits Limits => limits;

    public RequestMemory Memory => memory;

    public RequestSide Request { get; } = new(http, model, limits, memory);

    public ResponseSide Response => field ??= new(http, model, limits, memory, time) { Download = Download, EventIds = EventIds };

    /// <summary>Null unless the result is a Stream.</summary>
    public Download? Download { get; } = model.Response == ResponseKind.Bytes ? new(http, model) : null;

    /// <summary>Null unless a browser may read the response as an EventSource.</summary>
    public EventIds? EventIds =>
        model is { IsGet: true, Response: ResponseKind.Events } ? field ??= new(http.Request, model, Request, limits) : null;

    /// <summary>The authentication schemes that a local method asks for; none for the default.</summary>
    public IReadOnlyList<string> Schemes { get; set; } = [];

    /// <summary>
    /// Cancelled when the caller goes away, when middleware such as a request timeout ends the request, or when a stream must end because
    /// the host stops.
    /// </summary>
    public CancellationToken Aborted => _ofStream?.Token ?? http.RequestAborted;

    public void Dispose()
    {
        _ofStream?.Dispose();
        Request.Dispose();
        Response.Dispose();
    }
}
