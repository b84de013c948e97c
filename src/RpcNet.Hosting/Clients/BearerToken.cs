using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Clients;

/// <summary>Asks the delegate of AddBearerToken for one call. It's created when the call starts, in the caller's flow.</summary>
internal sealed class BearerToken(
    Func<IServiceProvider, CancellationToken, ValueTask<string>> getToken, CallerScope? scope, AmbientWork ambient, IServiceProvider root)
    : ICallToken
{
    /// <summary>If the scope ends while a filter waits, it throws. Its singletons alone could make the delegate miss the user.</summary>
    private readonly IServiceProvider? _services = scope?.Services;
    private readonly object? _work = ambient.Current;
    private volatile string? _latest;

    private bool HasCallerLeft => ambient.Current != _work || scope?.Services != _services;

    public async ValueTask<string> GetAsync(CancellationToken cancellationToken)
    {
        var earlier = _latest;
        if (earlier is not null && HasCallerLeft)
        {
            return earlier;
        }

        var token = await AskAsync(_services, cancellationToken).ConfigureAwait(false);

        // The caller may have left while the delegate ran.
        _latest = earlier is not null && HasCallerLeft ? earlier : token;
        return _latest;
    }

    public ValueTask<string> GetUncheckedAsync(CancellationToken cancellationToken) =>
        AskAsync(scope is { HasEnded: false } ? _services : null, cancellationToken);

    private async ValueTask<string> AskAsync(IServiceProvider? services, CancellationToken cancellationToken)
    {
        var token = "";
        var asking = services is null ? CallerScope.RunInNewAsync(root, RunAsync) : RunAsync(services);
        await asking.ConfigureAwait(false);
        return $"Bearer {token}";

        async ValueTask RunAsync(IServiceProvider provider) => token = await getToken(provider, cancellationToken).ConfigureAwait(false);
    }
}
