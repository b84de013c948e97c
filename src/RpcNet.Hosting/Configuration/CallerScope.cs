using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Configuration;

/// <summary>What one client object has of the scope that it was injected in, so that callers never share a scoped service.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="filters">The client's filters. Those that need a scope are created now, and last as long as the client.</param>
internal class CallerScope(IServiceProvider scope, SharedServices singletons, IEnumerable<IRpcFilter> filters) : ICallerScope
{
    private readonly (ScopedFilter Source, IRpcFilter Made)[] _filters = [.. filters.OfType<ScopedFilter>().Select(f => (f, f.Create(scope)))];

    public IServiceProvider Services => HasEnded ? singletons : scope;

    public bool HasEnded
    {
        get
        {
            try
            {
                _ = scope.GetService<IServiceProvider>();
                return false;
            }
            catch (ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Runs code in a new scope, for a caller that has none.</summary>
    public static async ValueTask RunInNewAsync(IServiceProvider root, Func<IServiceProvider, ValueTask> run)
    {
        if (CreateScope(root) is not { } own)
        {
            await run(root).ConfigureAwait(false);
            return;
        }

        await using (own.ConfigureAwait(false))
        {
            await run(own.ServiceProvider).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null for the filter of another client.</summary>
    public IRpcFilter? Find(ScopedFilter source)
    {
        foreach (var filter in _filters)
        {
            if (filter.Source == source)
            {
                return filter.Made;
            }
        }

        return null;
    }

    private static AsyncServiceScope? CreateScope(IServiceProvider root)
    {
        try
        {
            return root.CreateAsyncScope();
        }
        catch (ObjectDisposedException)
        {
            // A service may make a last call while the container disposes it.
            return null;
        }
    }
}
