using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Resolvers;

namespace RpcNet.Balancing;

/// <summary>
/// Follows a resolver and passes its lists to the <see cref="EndpointPool"/>. When the resolver fails, it's asked again after a growing pause.
/// </summary>
/// <remarks>All members may be called concurrently. The pool disposes it once.</remarks>
internal sealed class ResolverLoop(EndpointPool pool, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>The longest pause while calls find no server.</summary>
    private static readonly TimeSpan UrgentPause = TimeSpan.FromMilliseconds(750);

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _resolved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _attempted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private Func<string, bool>? _isConnected;
    private Task? _following;
    private volatile string? _failure;
    private volatile TaskCompletionSource _refreshed = new();

    public IRpcResolver? Resolver { get; private set; }

    public bool IsStarted => Volatile.Read(ref _following) is not null;

    /// <summary>Completes when the first list has arrived.</summary>
    public Task Resolved => _resolved.Task;

    /// <summary>Completes when the first attempt has succeeded or failed.</summary>
    public Task Attempted => _attempted.Task;

    /// <summary>How long a call waits for <see cref="Attempted"/>.</summary>
    public TimeSpan MaxWait => TimeSpan.FromSeconds(Resolver is { LooksUpNames: true } ? 20 : 5);

    /// <summary>Why the last attempt failed, or why the list would be empty; null if nothing is known.</summary>
    public string? Failure => _failure ?? (Resolver as IExplainingResolver)?.ExplainEmptyList();

    /// <param name="resolver">The resolver to follow from <see cref="Start"/> on.</param>
    /// <param name="isConnected">Whether there's a working connection to the endpoint with an id.</param>
    public void Follow(IRpcResolver resolver, Func<string, bool> isConnected)
    {
        lock (_gate)
        {
            (Resolver, _isConnected) = (resolver, isConnected);
        }
    }

    /// <summary>Asks for a new list soon, also while the resolver fails.</summary>
    public void Refresh()
    {
        _refreshed.TrySetResult();
        Resolver?.Refresh();
    }

    public Task Start()
    {
        lock (_gate)
        {
            // A call may come before the resolver is known, as while a member joins its cluster. It waits for the first list.
            if (_following is null && _isConnected is not null)
            {
                using (ExecutionContext.SuppressFlow())
                {
                    _following = Task.Run(() => FollowAsync(Resolver!, _isConnected));
                }
            }
        }

        return Attempted;
    }

    /// <summary>Notes that the pool has a list.</summary>
    public void NoteList()
    {
        _failure = null;
        _resolved.TrySetResult();
        _attempted.TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        Task following;
        lock (_gate)
        {
            following = _following ??= Task.CompletedTask;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _resolved.TrySetCanceled();
        _attempted.TrySetResult();
        _stopping.Dispose();
    }

    private async Task FollowAsync(IRpcResolver resolver, Func<string, bool> isConnected)
    {
        var failures = 0;
        var log = new LogLimiter(pool.Time, TimeSpan.FromSeconds(30));
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await foreach (var endpoints in resolver.ResolveAsync(isConnected, _stopping.Token).ConfigureAwait(false))
                {
                    failures = 0;
                    log.Reset();
                    pool.Apply(endpoints);
                }

                RoutingLog.ResolverEnded(logger, pool.Name, pool.Count);
            }
            catch (Exception) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                _failure = e.Message.TrimEnd('.');
                _attempted.TrySetResult();
                if (log.ShouldLog(e.Message))
                {
                    RoutingLog.ResolverFailed(logger, pool.Name, pool.Count, e.Message);
                }
            }

            var pause = BackOff.Growing(FirstPause, failures++, LongestPause, pool.Random);
            var least = pause < UrgentPause ? pause : UrgentPause;
            _refreshed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await Task.Delay(least, pool.Time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _refreshed.Task.WaitAsync(pause - least, pool.Time, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
