using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using RpcNet.AspNetCore.Access;

namespace RpcNet.AspNetCore.Services;

/// <summary>Refuses the requests whose headers show that they can't become a call.</summary>
internal static class RequestHeaderRules
{
    private const string Json = "application/json";
    private const string Bytes = "application/octet-stream";

    /// <param name="http">The request.</param>
    /// <param name="takesBytes">Whether the body is a Stream argument instead of JSON.</param>
    /// <param name="limits">The limits for JSON.</param>
    /// <exception cref="BadHttpRequestException">The request is refused.</exception>
    public static async ValueTask CheckAsync(HttpContext http, bool takesBytes, RequestLimits limits)
    {
        var request = http.Request;
        if (request.Headers.ContentEncoding is { Count: > 0 } encoding && encoding != "identity")
        {
            throw CreateUnsupported($"The Content-Encoding {encoding} isn't supported.");
        }

        if (takesBytes && CrossSite.EssenceOf(request.ContentType ?? "") is "multipart/form-data" or "application/x-www-form-urlencoded")
        {
            throw CreateUnsupported($"The Content-Type is that of a form, but the method takes the bytes themselves. Send {Bytes}.");
        }

        if (!takesBytes && request.ContentType is not (null or Json) && !(request.HasJsonContentType() && IsUtf8(request.ContentType)))
        {
            throw CreateUnsupported($"The Content-Type {request.ContentType} isn't supported. Send {Json} in UTF-8.");
        }

        if (!CrossSite.IsSafe(request.Headers, request.IsHttps) && !await CorsPolicies.AdmitAsync(http).ConfigureAwait(false))
        {
            throw CreateUnsupported(
                $"A request from another site needs the Content-Type {(takesBytes ? Bytes : Json)}, even without a body.");
        }

        // The middleware only notes the result, and leaves the refusal to the endpoint.
        if (http.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false })
        {
            throw new BadHttpRequestException("The antiforgery token is missing or invalid.");
        }

        limits.CheckLength(takesBytes ? 0 : request.ContentLength ?? 0);
    }

    public static BadHttpRequestException CreateMissingType() => CreateUnsupported($"The request has no Content-Type. Send {Json}.");

    private static BadHttpRequestException CreateUnsupported(string message) => new(message, StatusCodes.Status415UnsupportedMediaType);

    private static bool IsUtf8(string type) => HeaderUtilities.RemoveQuotes(MediaTypeHeaderValue.Parse(type).Charset) is var charset
        && (charset.Length == 0 || charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase));
}
