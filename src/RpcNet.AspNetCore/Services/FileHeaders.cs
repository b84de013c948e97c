using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Net.Http.Headers;

namespace RpcNet.AspNetCore.Services;

/// <summary>Finds the status and the headers of a file's response. ASP.NET Core's own file result decides, as it would for HEAD.</summary>
internal static class FileHeaders
{
    private static readonly string[] Conditions =
    [
        HeaderNames.Range, HeaderNames.IfRange, HeaderNames.IfMatch, HeaderNames.IfNoneMatch, HeaderNames.IfModifiedSince,
        HeaderNames.IfUnmodifiedSince,
    ];

    private static readonly ServiceProvider Services =
        new ServiceCollection().AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance).BuildServiceProvider();

    /// <param name="http">The request. Its response has the handler's metadata, and doesn't change.</param>
    /// <param name="file">What the handler's stream says about itself.</param>
    /// <param name="length">The length of the whole file; null if it's unknown.</param>
    /// <param name="hasRanges">Whether the call could start at any byte.</param>
    public static async ValueTask<HttpResponse> FindAsync(HttpContext http, StreamInfo? file, long? length, bool hasRanges)
    {
        var head = new DefaultHttpContext { RequestServices = Services, Request = { Method = HttpMethods.Head } };
        var stated = http.Response.GetTypedHeaders();
        var tag = stated.ETag;
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            foreach (var name in Conditions)
            {
                head.Request.Headers[name] = http.Request.Headers[name];
            }

            tag ??= FindTag(http.Response, file);

            // Without a version to compare, ASP.NET Core would send the range all the same.
            var condition = http.Request.GetTypedHeaders().IfRange;
            var comparesTags = condition?.EntityTag is not null && tag is not null;
            var comparesTimes = condition?.LastModified is not null && stated.LastModified is not null;
            if (http.Request.Headers.IfRange.Count > 0 && !comparesTags && !comparesTimes)
            {
                head.Request.Headers.Remove(HeaderNames.Range);
            }
        }

        var type = FindType(file?.ContentType);

        // A file with an empty name must not be shown either.
        var fileName = file?.Name is "" ? "download" : file?.Name;
        var result = TypedResults.Stream(new SizedStream(length), type, fileName, stated.LastModified, tag, hasRanges);
        await result.ExecuteAsync(head).ConfigureAwait(false);
        return head.Response;
    }

    /// <summary>Returns the header for a handler's metadata. Only a Content-Disposition has a standard form for any text.</summary>
    public static string ToHeaderValue(string key, string text)
    {
        var escaped = OutsideHeaders.ToHeaderValue(text);
        var isDisposition = key.Equals(HeaderNames.ContentDisposition, StringComparison.OrdinalIgnoreCase);
        if (escaped == text || !isDisposition || !ContentDispositionHeaderValue.TryParse(escaped, out var disposition))
        {
            return escaped;
        }

        if (disposition.FileName is { Length: > 0 } name)
        {
            disposition.SetHttpFileName(Uri.UnescapeDataString(HeaderUtilities.UnescapeAsQuotedString(name).ToString()));
        }

        return disposition.ToString();
    }

    /// <summary>Returns the tag of a response whose metadata has no valid one. A handler's tag often just lacks its quotes.</summary>
    private static EntityTagHeaderValue? FindTag(HttpResponse response, StreamInfo? file)
    {
        if (response.Headers.ETag.Count > 0)
        {
            return new EntityTagHeaderValue($"\"{Uri.EscapeDataString(response.Headers.ETag.ToString())}\"");
        }

        return file?.Version is { } version ? new EntityTagHeaderValue($"\"{version:x}\"") : null;
    }

    /// <summary>A type that an application has stored for an upload can be any text.</summary>
    private static string? FindType(string? type) =>
        type is not null && MediaTypeHeaderValue.TryParse(type, out _) && OutsideHeaders.ToHeaderValue(type) == type ? type : null;

    /// <summary>Has a length, but no bytes.</summary>
    private sealed class SizedStream(long? length) : MemoryStream
    {
        public override bool CanSeek => length is not null;

        public override long Length => length ?? 0;
    }
}
