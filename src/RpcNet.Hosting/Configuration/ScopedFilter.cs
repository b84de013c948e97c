namespace RpcNet.Hosting.Configuration;

/// <summary>Stands for a client's filter that can't serve all callers. A call without a scope gets the filter from a new one.</summary>
internal sealed class ScopedFilter(Func<IServiceProvider, IRpcFilter> create, IServiceProvider root) : IRpcFilter
{
    public IRpcFilter Create(IServiceProvider scope) => create(scope);

    public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) =>
        (context.Scope as CallerScope)?.Find(this)?.InvokeAsync(context, next) ?? InvokeInNewScopeAsync(context, next);

    private ValueTask InvokeInNewScopeAsync(RpcCallContext context, RpcFilterDelegate next) =>
        CallerScope.RunInNewAsync(root, scope => create(scope).InvokeAsync(context, next));
}
