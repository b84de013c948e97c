using System.Buffers;
using System.Collections.Concurrent;

namespace RpcNet.Transports;

/// <summary>Asks the application for the headers of an upgrade request. No error shows a header's value.</summary>
internal sealed class UpgradeHeaders(
    Func<WebSocketUpgradeContext, CancellationToken, ValueTask> configure, IServiceProvider? services)
{
    // Shorter parts of a value occur in any text.
    private const int ShortestSecret = 4;

    // RFC 9110 section 5.6.2.
    private static readonly SearchValues<char> s_nameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    // The request passes a proxy inside a tunnel, so a header for the proxy would go to the web server instead.
    private static readonly string[] s_reservedPrefixes = ["Sec-WebSocket-", "Content-", "Proxy-"];
    private static readonly string[] s_reservedNames = ["Connection", "Upgrade", "Transfer-Encoding"];

    /// <returns>Null if there's no callback.</returns>
    public static UpgradeHeaders? Create(
        Func<WebSocketUpgradeContext, CancellationToken, ValueTask>? configure, IServiceProvider? services) =>
        configure is null ? null : new(configure, services);

    /// <exception cref="TransportException">The callback threw, took too long, or set a header that can't be sent.</exception>
    public async Task<KeyValuePair<string, string>[]> GetAsync(
        Uri url, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var headers = new ConcurrentDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var context = new WebSocketUpgradeContext(url, headers, services);

        // The callback may block or ignore its token. It can outlive this method, so the token's source isn't disposed.
        var abandoned = new CancellationTokenSource();
        var running = Task.Run(() => RunAsync(context, abandoned.Token), CancellationToken.None);
        await ((Task)running).WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted)
        {
            _ = CancelAsync(abandoned);
            cancellationToken.ThrowIfCancellationRequested();
            throw Fail($"didn't return within {timeout.TotalSeconds:0.###} s");
        }

        var result = headers.ToArray();
        if (await running.ConfigureAwait(false) is { } thrown)
        {
            throw Describe(thrown, result);
        }

        foreach (var (name, value) in result)
        {
            ThrowIfInvalid(name, value);
        }

        return result;
    }

    private static async Task CancelAsync(CancellationTokenSource source) =>
        await source.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static void ThrowIfInvalid(string name, string? value)
    {
        // A malformed name isn't shown, because it may be a whole header with its value.
        if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(s_nameCharacters))
        {
            throw Fail("set a header whose name is empty or has a character that HTTP doesn't allow");
        }

        if (s_reservedNames.Contains(name, StringComparer.OrdinalIgnoreCase)
            || s_reservedPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
        {
            throw Fail($"set the header '{name}', which is reserved");
        }

        if (value is null || value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw Fail($"set the header '{name}' to null or to text that isn't printable ASCII. Check it for a line break");
        }
    }

    private static TransportException Describe(Exception thrown, KeyValuePair<string, string>[] headers)
    {
        var text = thrown.ToString();
        var showsValue = headers
            .SelectMany(static header => (header.Value ?? "").Split([' ', ',', ';', '=', '"', '\r', '\n']))
            .Any(part => part.Length >= ShortestSecret && text.Contains(part, StringComparison.Ordinal));
        if (showsValue)
        {
            return Fail($"threw {thrown.GetType().Name}. The exception is left out, because it shows a header's value");
        }

        // The message of a failure to connect goes into logs and traces, so it must have none of the application's text.
        return Fail($"threw {thrown.GetType().Name}", thrown);
    }

    // With this error, waiting calls don't shorten the backoff, which would only load the service that issues tokens.
    private static TransportException Fail(string what, Exception? cause = null) =>
        new(TransportError.AuthenticationFailed, $"the ConfigureUpgrade callback {what}.", innerException: cause);

    private async Task<Exception?> RunAsync(WebSocketUpgradeContext context, CancellationToken cancellationToken)
    {
        try
        {
            await configure(context, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }
}
