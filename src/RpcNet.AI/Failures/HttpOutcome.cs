using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Text.Json;

namespace RpcNet.AI.Failures;

/// <summary>What a model's server has answered.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="RetryAfter">The pause that the server asks for.</param>
/// <param name="Reason">The server's message.</param>
internal sealed record HttpOutcome(int Status, TimeSpan? RetryAfter = null, string? Reason = null)
{
    /// <summary>A wrong header mustn't take a worker out for days.</summary>
    private const double MaxPauseSeconds = 3600;

    public static HttpOutcome Of(HttpResponseMessage response, TimeProvider time) => new(
        (int)response.StatusCode,
        ReadPause(name => response.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null, time));

    /// <summary>Returns what an exception says about the response, or null if it has none.</summary>
    /// <remarks>
    /// The clients have no base class in common, so this goes by the names of members: Status and GetRawResponse in those of OpenAI and Azure, and StatusCode
    /// in those of Anthropic, AWS and HttpClient.
    /// </remarks>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "If a member was trimmed, HttpWatch has the status.")]
    public static HttpOutcome? Of(Exception exception, TimeProvider time)
    {
        if (exception is HttpRequestException request)
        {
            return request.StatusCode is { } code ? new HttpOutcome((int)code) : null;
        }

        var status = (Read(exception, "StatusCode") ?? Read(exception, "Status")) switch
        {
            HttpStatusCode code => (int)code,
            int number => number,
            _ => 0,
        };
        if (status is < 400 or > 599)
        {
            return null;
        }

        var response = exception.GetType().GetMethod("GetRawResponse", Type.EmptyTypes)?.Invoke(exception, null);
        var headers = Read(response, "Headers") as IEnumerable<KeyValuePair<string, string>> ?? [];
        return new HttpOutcome(
            status,
            ReadPause(name => headers.FirstOrDefault(h => name.Equals(h.Key, StringComparison.OrdinalIgnoreCase)).Value, time),
            ReadReason(Read(response, "Content")?.ToString()));
    }

    /// <summary>RFC 9110 section 10.2.3, and OpenAI's header with milliseconds.</summary>
    private static TimeSpan? ReadPause(Func<string, string?> header, TimeProvider time)
    {
        var seconds = (Number(header("retry-after-ms")) / 1000) ?? Number(header("Retry-After"))
            ?? (Date(header("Retry-After")) - (Date(header("Date")) ?? time.GetUtcNow()))?.TotalSeconds;
        return seconds > 0 ? TimeSpan.FromSeconds(Math.Min(seconds.Value, MaxPauseSeconds)) : null;

        static double? Number(string? text) => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

        static DateTimeOffset? Date(string? text) =>
            DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date) ? date : null;
    }

    /// <summary>OpenAI's client finds the message only in errors of OpenAI's own form.</summary>
    private static string? ReadReason(string? body)
    {
        if (string.IsNullOrWhiteSpace(body))
        {
            return null;
        }

        try
        {
            var json = JsonElement.Parse(body);
            foreach (var name in (string[])["error", "message", "detail"])
            {
                json = json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var inner) ? inner : json;
            }

            return json.ToString();
        }
        catch (JsonException)
        {
            return body.Trim();
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "If a member was trimmed, HttpWatch has the status.")]
    private static object? Read(object? owner, string name)
    {
        try
        {
            return owner?.GetType().GetProperties().FirstOrDefault(p => p.Name == name)?.GetValue(owner);
        }
        catch (System.Reflection.TargetInvocationException)
        {
            // For example, the content of a response that wasn't buffered.
            return null;
        }
    }
}
