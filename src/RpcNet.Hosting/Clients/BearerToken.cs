using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Clients;

/// <summary>Asks the delegate of AddBearerToken for one call. It's created when the call starts, in the caller's flow.</summary>
internal sealed class BearerToken(
    Func<IServiceProvider, CancellationToken, ValueTask<string>> getToken, CallerScope? scope, AmbientWork ambient, IServiceProvider root)
    : ICallToken
{
    /// <summary>If the scope ends while the delegate runs, it throws. Its singletons alone could make the delegate miss the user.</summary>
    private readonly IServiceProvider? _services = scope?.Services;
    private readonly object? _work = ambient.Current;
    private Task<string>? _first;
    private bool _isUsed;
    private bool _isRejected;

    private bool HasCallerLeft => ambient.Current != _work || scope?.Services != _services;

    public void OnRejected() => Volatile.Write(ref _isRejected, true);

    public void Start(CancellationToken cancellationToken)
    {
        lock (this)
        {
            if (_first is null)
            {
                // A filter may answer the call by itself, and then nobody awaits the token.
                _first = AskAsync(_services, cancellationToken).AsTask();
                _ = _first.ContinueWith(static task => task.Exception, default, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            }
        }
    }

    public ValueTask<string> GetAsync(CancellationToken cancellationToken)
    {
        lock (this)
        {
            var hasFailed = _isUsed && _first is { IsCompleted: true, IsCompletedSuccessfully: false };
            _isUsed = true;
            _first = _first is null ? AskAsync(_services, cancellationToken).AsTask()
                : Interlocked.Exchange(ref _isRejected, false) || hasFailed ? ReplaceAsync(_first)
                : _first;
            return new(_first);
        }

        async Task<string> ReplaceAsync(Task<string> earlier) =>
            await RenewAsync(cancellationToken).ConfigureAwait(false) ?? await earlier.ConfigureAwait(false);
    }

    public async ValueTask<string?> RenewAsync(CancellationToken cancellationToken)
    {
        var token = HasCallerLeft ? null : await AskAsync(_services, cancellationToken).ConfigureAwait(false);

        // The caller may have left while the delegate ran.
        return HasCallerLeft ? null : token;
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
