using System.Buffers;
using System.Collections.Frozen;

namespace RpcNet;

/// <summary>
/// Keeps other sites from making calls through a user's browser, for every door that HTTP reaches. Credentials don't matter here: a browser
/// also adds passwords and certificates by itself, and it reaches servers that need none.
/// </summary>
/// <remarks>
/// The rules are those of the Fetch standard: "Origin header", "CORS-safelisted request-header" and "CORS protocol exceptions".
/// </remarks>
internal static class CrossSite
{
    public const string FetchSite = "Sec-Fetch-Site";

    private static readonly SearchValues<char> TokenCharacters = SearchValues.Create("!#$&+-.0123456789^_abcdefghijklmnopqrstuvwxyz");

    /// <summary>Browsers send types of "multipart" and "message" without asking.</summary>
    private static readonly FrozenSet<string> KnownKinds = ["application", "audio", "font", "image", "model", "text", "video"];

    private static readonly FrozenSet<string> SentWithoutAsking =
    [
        "application/x-www-form-urlencoded", "text/plain", "text/ping", "application/csp-report", "application/expect-ct-report+json",
        "application/xss-auditor-report", "application/ocsp-request",
    ];

    /// <summary>
    /// Whether a POST request is known to be safe: it comes from a program that isn't a browser, from a page of this server, or from a page
    /// whose browser has asked this server first (CORS).
    /// </summary>
    /// <param name="headers">The request's headers, by names in any case.</param>
    /// <param name="isHttps">Whether the request is known to have come by https.</param>
    public static bool IsSafe<TValues>(IDictionary<string, TValues> headers, bool isHttps) =>
        !IsFromAnotherOrigin(headers, isHttps)
        || (Get(headers, "Sec-Fetch-Mode") is null or "cors" && NeedsPreflight(Get(headers, "Content-Type")));

    /// <summary>Whether a POST request may come from a page of another origin, with or without a preflight.</summary>
    /// <remarks>Browsers send Sec-Fetch-Site only to https and localhost, but Origin with every POST.</remarks>
    public static bool IsFromAnotherOrigin<TValues>(IDictionary<string, TValues> headers, bool isHttps) =>
        Get(headers, FetchSite) is { } site
            ? site is not ("same-origin" or "none")
            : Get(headers, "Origin") is { } origin && !IsSameOrigin(origin, Get(headers, "Host"), isHttps);

    /// <summary>Returns a Content-Type in lower case and without its parameters, however malformed those are.</summary>
    public static string EssenceOf(string contentType) => contentType.Split(';', 2)[0].Trim(' ', '\t').ToLowerInvariant();

    private static string? Get<TValues>(IDictionary<string, TValues> headers, string name) =>
        headers.TryGetValue(name, out var values) ? values?.ToString() : null;

    /// <remarks>Behind a proxy that ends TLS, a request from a page with https looks like one by http.</remarks>
    private static bool IsSameOrigin(string origin, string? host, bool isHttps) =>
        origin.Split("://", 2) is [var scheme, var authority]
        && (scheme == "https" || (scheme == "http" && !isHttps))
        && authority.Equals(host, StringComparison.OrdinalIgnoreCase);

    /// <remarks>Browsers disagree about which part of a list counts, so a type with a comma proves nothing.</remarks>
    private static bool NeedsPreflight(string? contentType)
    {
        if (contentType is null || contentType.Contains(',', StringComparison.Ordinal))
        {
            return false;
        }

        var essence = EssenceOf(contentType);
        return essence.Split('/') is [var kind, [_, ..] subtype]
            && KnownKinds.Contains(kind)
            && !subtype.AsSpan().ContainsAnyExcept(TokenCharacters)
            && !SentWithoutAsking.Contains(essence);
    }
}
