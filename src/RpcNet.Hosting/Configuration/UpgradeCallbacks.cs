using RpcNet.Transports;

namespace RpcNet.Hosting.Configuration;

/// <summary>The callbacks that were passed to ConfigureUpgrade.</summary>
internal sealed class UpgradeCallbacks
{
    private readonly List<Func<WebSocketUpgradeContext, CancellationToken, ValueTask>> _callbacks = [];

    public bool IsEmpty => _callbacks.Count == 0;

    public void Add(Func<WebSocketUpgradeContext, CancellationToken, ValueTask> callback) => _callbacks.Add(callback);

    public void AddRange(UpgradeCallbacks other) => _callbacks.AddRange(other._callbacks);

    /// <summary>Returns one callback that runs them in order in a new scope; null if there are none.</summary>
    public Func<WebSocketUpgradeContext, CancellationToken, ValueTask>? Combine(IServiceProvider root)
    {
        if (IsEmpty)
        {
            return null;
        }

        return (context, cancellationToken) => CallerScope.RunInNewAsync(root, async scope =>
        {
            var scoped = new WebSocketUpgradeContext(context.Url, context.Headers, scope);
            foreach (var callback in _callbacks)
            {
                await callback(scoped, cancellationToken).ConfigureAwait(false);
            }
        });
    }
}
