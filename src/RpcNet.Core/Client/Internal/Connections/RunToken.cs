namespace RpcNet.Client.Internal;

/// <summary>The bearer token of one run of a client's filters. A call keeps its old token if a new one could name another user.</summary>
/// <param name="turns">Null outside of any scope and request, like <paramref name="origin"/>.</param>
/// <param name="isRenewal">See <see cref="AttemptCredentials.IsRenewal"/>.</param>
internal sealed class RunToken(CallOrigin? origin, FilterTurns? turns, ICallerScope? scope, IServiceProvider? root, bool isRenewal)
{
    private const string Key = "authorization";

    private TokenSource? _source;

    private string? KeptToken => origin is { HasEnded: true } ? origin.Token : null;

    public async ValueTask AddAsync(RpcMetadata metadata, TokenSource source, CancellationToken cancellationToken)
    {
        // The source's own token is there if an outer filter calls next again.
        var isPresent = metadata.TryGet(Key, out _);
        if (isPresent && (source != _source || origin is { HasEnded: true }))
        {
            return;
        }

        _source = source;
        string token;
        try
        {
            // A delegate can read the request without asking the container. Only a rejection shows that a new token is needed.
            var kept = !isRenewal && origin is { HasRequestEnded: true } ? origin.Token : null;
            token = kept ?? await GetTokenAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (KeptToken is { } earlier)
        {
            token = earlier;
        }

        Set(metadata, token);
    }

    /// <summary>Follows a wait. Gets a new token if that can't name another caller.</summary>
    public async ValueTask RefreshAsync(RpcMetadata metadata, CancellationToken cancellationToken)
    {
        if (_source is null || origin is { HasRequestEnded: true })
        {
            return;
        }

        try
        {
            var token = await _source(root, origin, cancellationToken).ConfigureAwait(false);
            if (origin is not { HasRequestEnded: true })
            {
                Set(metadata, token);
            }
        }
        catch (Exception) when (origin is not null)
        {
            // The token depends on the caller's scope, so the call keeps it until a server rejects it.
        }
    }

    private void Set(RpcMetadata metadata, string token)
    {
        metadata.Remove(Key);
        metadata.Add(Key, token);
        origin?.Token = token;
    }

    private async ValueTask<string> GetTokenAsync(CancellationToken cancellationToken)
    {
        var services = scope?.Services;
        try
        {
            return await _source!(services ?? root, FindEndedOrigin(), cancellationToken).ConfigureAwait(false);
        }
        catch (ObjectDisposedException) when (scope?.Services != services)
        {
            // The caller didn't wait for the call, and its scope has ended.
            return await _source!(root, FindEndedOrigin(), cancellationToken).ConfigureAwait(false);
        }
    }

    private CallOrigin? FindEndedOrigin() => turns is { HasWaited: true } && origin is { HasEnded: true } ? origin : null;
}
