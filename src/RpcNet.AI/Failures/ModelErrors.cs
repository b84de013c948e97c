using System.Net.Sockets;
using System.Text.Json;

namespace RpcNet.AI.Failures;

/// <summary>Finds out what the exception of a model's client means.</summary>
internal static class ModelErrors
{
    private const int MaxReasonLength = 2000;

    /// <param name="exception">What the client has thrown.</param>
    /// <param name="seen">The last HTTP response during the call.</param>
    /// <param name="isPlain">Whether that response certainly came from the model's server, and no code of the application has thrown.</param>
    /// <param name="time">The clock.</param>
    public static ModelException Classify(Exception exception, HttpOutcome? seen, bool isPlain, TimeProvider time)
    {
        var chain = Chain(exception);
        var thrown = chain.First(static e => e is not AggregateException { InnerExceptions.Count: > 0 });
        var message = thrown.Message;
        var response = chain.Select(e => HttpOutcome.Of(e, time)).FirstOrDefault(static r => r is not null);
        if (response is not null)
        {
            return Of(response with { RetryAfter = response.RetryAfter ?? (seen?.Status == response.Status ? seen.RetryAfter : null) }, message, exception);
        }

        var isProviders = isPlain || chain.Exists(static e => Providers.Owns(e.GetType()) || e.Source is "OpenAI" or "Anthropic" or "OllamaSharp");
        if (chain.Exists(static e => e is TimeoutException or OperationCanceledException))
        {
            return new(RpcStatusCode.DeadlineExceeded, Remedy.OtherWorker, Shorten(message), exception);
        }

        if (chain.Exists(IsUnreachable))
        {
            return new(RpcStatusCode.Unavailable, Remedy.Elsewhere, Shorten(message), exception);
        }

        if (isProviders && seen is { Status: >= 400 })
        {
            return Of(seen, message, exception);
        }

        // A client that fails after a success has read a damaged answer, or an error in the stream.
        if (chain.Exists(IsBroken) || (seen is { Status: < 300 } && (isProviders || exception is JsonException)))
        {
            return new(RpcStatusCode.Unavailable, Remedy.Again, Shorten(message), exception);
        }

        var isRefusal = thrown is ArgumentException or NotSupportedException or FormatException || chain.Exists(Providers.IsRefusal);
        return new(isRefusal ? RpcStatusCode.InvalidArgument : RpcStatusCode.Internal, Remedy.None, Shorten(message), exception);
    }

    /// <summary>Returns the meaning of an HTTP error.</summary>
    public static ModelException Of(HttpOutcome response, string message, Exception? cause, bool isOwnMessage = false)
    {
        var (status, remedy) = response.Status switch
        {
            400 or 413 or 415 or 422 => (RpcStatusCode.InvalidArgument, Remedy.None),
            429 => (RpcStatusCode.ResourceExhausted, Remedy.Elsewhere),

            // 529 is Anthropic's "overloaded".
            503 or 529 => (RpcStatusCode.Unavailable, Remedy.Elsewhere),
            408 or 409 or >= 500 => (RpcStatusCode.Unavailable, Remedy.Again),
            _ => (RpcStatusCode.FailedPrecondition, Remedy.OtherWorker),
        };

        if (response.Status is 401 or 403)
        {
            // Servers quote the key that they refuse, so not even detailed errors have their text.
            var refusal = $"Its server refused the worker's credentials (HTTP {response.Status}). The worker's log has the details.";
            return new(status, remedy, refusal, cause) { Response = response, HasOwnMessage = true };
        }

        if (response.Reason is { } reason && !message.Contains(reason, StringComparison.Ordinal))
        {
            return new(status, remedy, Shorten($"HTTP {response.Status}: {reason}"), cause) { Response = response };
        }

        return new(status, remedy, Shorten(message), cause) { Response = response, HasOwnMessage = isOwnMessage };
    }

    /// <summary>The exception and its causes. Of a client's several tries, the last one counts.</summary>
    private static List<Exception> Chain(Exception exception)
    {
        var chain = new List<Exception>();
        for (var e = exception; e is not null; e = e is AggregateException { InnerExceptions: [.., var last] } ? last : e.InnerException)
        {
            chain.Add(e);
        }

        return chain;
    }

    private static bool IsUnreachable(Exception exception) => exception
        is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError }
        or SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    /// <summary>Other IOExceptions are about files.</summary>
    private static bool IsBroken(Exception exception) =>
        exception is HttpRequestException or HttpIOException or SocketException || Providers.IsStreamError(exception);

    private static string Shorten(string text) => text.Length <= MaxReasonLength ? text : string.Concat(text.AsSpan(0, MaxReasonLength), "…");
}
