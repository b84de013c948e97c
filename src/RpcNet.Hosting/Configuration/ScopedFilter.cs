namespace RpcNet.Hosting.Configuration;

/// <summary>Stands for a client's filter that can't serve all callers. A call without a scope gets the filter from a new one.</summary>
internal sealed class ScopedFilter(Type type, Func<IServiceProvider, IRpcFilter> create, IServiceProvider root) : IRpcFilter
{
    [ThreadStatic]
    private static HashSet<ScopedFilter>? _creating;

    /// <exception cref="InvalidOperationException">The filter depends on its own client. A container can't see that, and would hang.</exception>
    public IRpcFilter Create(IServiceProvider scope)
    {
        if (!(_creating ??= []).Add(this))
        {
            throw new InvalidOperationException(
                $"The filter {type.Name} depends on the client that it belongs to. Take that dependency from context.Services in InvokeAsync.");
        }

        try
        {
            return create(scope);
        }
        finally
        {
            _creating.Remove(this);
        }
    }

    public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) =>
        (context.Scope as CallerScope)?.Find(this)?.InvokeAsync(context, next) ?? InvokeInNewScopeAsync(context, next);

    private ValueTask InvokeInNewScopeAsync(RpcCallContext context, RpcFilterDelegate next) =>
        CallerScope.RunInNewAsync(root, scope => create(scope).InvokeAsync(context, next));
}
